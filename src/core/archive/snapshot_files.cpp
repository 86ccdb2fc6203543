#include "core/archive/snapshot_files.h"

#include <fcntl.h>
#include <re2/re2.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <string>
#include <vector>

#include "core/archive/part_file.h"
#include "core/archive/verify.h"

namespace dkron::archive {
namespace {

constexpr const char* kSuffix = ".snapshot";

std::vector<Path> snapshots_in(const Path& directory) {
  std::vector<Path> files;
  std::error_code error;
  for (const auto& entry : std::filesystem::directory_iterator(directory, error)) {
    if (is_automatic_snapshot(entry.path())) files.push_back(entry.path());
  }
  std::sort(files.begin(), files.end());
  return files;
}

std::string file_name_of(Instant time) {
  std::string text = format_rfc3339(Instant::from_unix(time.unix_seconds()));
  std::erase_if(text, [](char c) { return c == ':' || c == '-'; });
  return "dkron-" + text;
}

Result<archive::Meta> write_part(const store::Store& store, const archive::Meta& meta,
                                 const Path& part) {
  auto file = open_file(part, O_CREAT | O_TRUNC | O_WRONLY);
  if (!file) return fail(file.error());
  auto written = archive::write(*store.snapshot(), meta, file->get(), part);
  if (written && ::fsync(file->get()) != 0) return fail_errno(part.string(), errno);
  return written;
}

Result<void> check(const Path& part, const Path& directory) {
  const auto verified = archive::verify(part, directory);
  if (!verified) return fail(verified.error());
  if (verified->report.problems.empty()) return {};
  return fail(ErrorCode::Corrupt,
              "the snapshot failed verification: " + verified->report.problems.front());
}

std::optional<SnapshotFile> look_at(const Path& path) {
  struct stat status {};
  if (::stat(path.c_str(), &status) != 0) return std::nullopt;
  return SnapshotFile{path, Instant::from_unix(status.st_mtim.tv_sec),
                      static_cast<std::uint64_t>(status.st_size)};
}

}  // namespace

void remove_abandoned(const Path& directory) {
  constexpr auto kAbandonedAfter = std::chrono::hours(1);
  std::error_code error;
  for (const auto& entry : std::filesystem::directory_iterator(directory, error)) {
    const std::string name = entry.path().filename().string();
    const bool is_scratch = name.starts_with("dkron-") && entry.is_directory(error);
    if (!is_scratch && !name.starts_with(kPartPrefix)) continue;
    const auto written_at = entry.last_write_time(error);
    if (error || std::filesystem::file_time_type::clock::now() - written_at < kAbandonedAfter)
      continue;
    std::filesystem::remove_all(entry.path(), error);
  }
}

bool is_automatic_snapshot(const Path& file) {
  static const RE2 kName(R"(dkron-\d{8}T\d{6}Z-\d+\.snapshot)");
  return RE2::FullMatch(file.filename().string(), kName);
}

Result<std::vector<SnapshotFile>> list_files(const Path& directory) {
  std::vector<SnapshotFile> files;
  std::error_code error;
  std::filesystem::directory_iterator entry(directory, error);
  for (; !error && entry != std::filesystem::directory_iterator(); entry.increment(error)) {
    std::error_code ignored;
    if (!entry->is_regular_file(ignored)) continue;
    if (const auto file = look_at(entry->path())) files.push_back(*file);
  }
  if (error) return fail_errno(directory.string(), error.value());
  std::ranges::sort(files, {}, &SnapshotFile::path);
  return files;
}

std::optional<SnapshotFile> newest_snapshot(const Path& directory) {
  const auto files = snapshots_in(directory);
  return files.empty() ? std::nullopt : look_at(files.back());
}

Result<SnapshotFile> write_snapshot(const store::Store& store, const archive::Meta& meta,
                                    const Path& directory,
                                    const std::function<bool(const Path& name)>& is_taken) {
  if (auto made = make_directories(directory); !made) return fail(made.error());
  remove_abandoned(directory);
  const Path part = new_part_path(directory);
  const auto written = write_part(store, meta, part);
  auto done = written ? check(part, directory) : Result<void>(fail(written.error()));
  std::error_code error;
  if (!done) {
    std::filesystem::remove(part, error);
    return fail(done.error());
  }
  Path path;
  for (Instant at = meta.time; path.empty() || is_taken(path.filename()); at = at + seconds(1))
    path = directory / (file_name_of(at) + "-" + std::to_string(written->index) + kSuffix);
  std::filesystem::rename(part, path, error);
  if (error) return fail_errno(path.string(), error.value());
  if (auto synced = fsync_directory(directory); !synced) return fail(synced.error());
  const auto file = look_at(path);
  if (!file) return fail(ErrorCode::Io, path.string() + ": the file no longer exists");
  return *file;
}

}  // namespace dkron::archive
