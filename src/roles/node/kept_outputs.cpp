#include "roles/node/kept_outputs.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "lib/base/log.h"

namespace dkron::node {
namespace {

struct Kept {
  Instant written_at;
  std::uint64_t disk_bytes = 0;
  Path file;
};

Kept look_at(const Path& file) {
  struct stat status {};
  if (::stat(file.c_str(), &status) != 0) return {{}, 0, file};
  return {Instant::from_unix(status.st_mtim.tv_sec),
          static_cast<std::uint64_t>(status.st_blocks) * 512, file};
}

Result<void> append_line(const Path& file, std::string_view line) {
  if (line.empty()) return {};
  auto fd = open_file(file, O_WRONLY | O_APPEND);
  if (!fd) return fail(fd.error());
  return write_all(fd->get(), "\n" + std::string(line) + "\n", file);
}

}  // namespace

KeptOutputs::KeptOutputs(Path directory, Limits limits)
    : directory_(std::move(directory)), limits_(limits) {}

void KeptOutputs::take(const Path& file, std::string_view note, Instant now) {
  const bool is_wanted = limits_.disk_bytes > 0 && limits_.age > Duration(0);
  Result<void> kept = is_wanted ? make_directories(directory_) : Result<void>();
  if (is_wanted && kept) kept = append_line(file, note);
  const Path target = directory_ / file.filename();
  if (is_wanted && kept && ::rename(file.c_str(), target.c_str()) == 0) {
    disk_bytes_ += look_at(target).disk_bytes;
    clean(now);
    return;
  }
  if (!kept) log::warning("node: Could not keep a run's full output", {{"error", kept.error()}});
  ::unlink(file.c_str());
}

void KeptOutputs::clean(Instant now) {
  const bool is_due = now - cleaned_at_ >= kCleanInterval || now < cleaned_at_;
  if (!is_due && disk_bytes_ <= limits_.disk_bytes) return;
  cleaned_at_ = now;
  std::vector<Kept> all;
  std::error_code error;
  for (const auto& entry : std::filesystem::directory_iterator(directory_, error))
    all.push_back(look_at(entry.path()));
  std::ranges::sort(all, std::greater(), &Kept::written_at);
  // With some room to spare, so that not each file that comes makes a look at all of them.
  const std::uint64_t limit =
      disk_bytes_ > limits_.disk_bytes ? limits_.disk_bytes / 10 * 9 : limits_.disk_bytes;
  disk_bytes_ = 0;
  std::uint64_t taken_bytes = 0;
  for (const Kept& kept : all) {
    taken_bytes += kept.disk_bytes;
    if (taken_bytes <= limit && now - kept.written_at <= limits_.age) {
      disk_bytes_ = taken_bytes;
    } else {
      ::unlink(kept.file.c_str());
    }
  }
}

}  // namespace dkron::node
