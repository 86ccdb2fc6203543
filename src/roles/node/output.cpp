#include "roles/node/output.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>

namespace dkron::node {
namespace {

std::string read_at(int fd, std::uint64_t offset, std::uint64_t length) {
  std::string text(length, '\0');
  std::size_t filled = 0;
  while (filled < length) {
    const ssize_t n =
        ::pread(fd, text.data() + filled, length - filled, static_cast<off_t>(offset + filled));
    if (n <= 0) break;
    filled += static_cast<std::size_t>(n);
  }
  text.resize(filled);
  return text;
}

}  // namespace

executor::RunResult lost_result(std::string_view text) {
  executor::RunResult result;
  result.error = text;
  result.lost = true;
  return result;
}

void add_note(std::string* trailer, std::string_view note) {
  if (!trailer->empty() && trailer->back() != '\n') *trailer += '\n';
  *trailer += note;
}

std::string note_of(const executor::RunResult& result) {
  std::string note = result.trailer;
  if (!result.error.empty()) add_note(&note, result.error);
  return note;
}

std::string read_tail(const Path& path, std::size_t limit_bytes, std::uint64_t* total_bytes) {
  *total_bytes = 0;
  auto fd = open_file(path, O_RDONLY);
  struct stat status {};
  if (!fd || ::fstat(fd->get(), &status) != 0 || status.st_size <= 0) return {};
  *total_bytes = static_cast<std::uint64_t>(status.st_size);
  const std::uint64_t length = std::min<std::uint64_t>(*total_bytes, limit_bytes);
  return read_at(fd->get(), *total_bytes - length, length);
}

std::string read_part(const Path& path, std::size_t limit_bytes, std::uint64_t* offset) {
  auto fd = open_file(path, O_RDONLY);
  if (!fd) return {};
  const off_t begin = ::lseek(fd->get(), static_cast<off_t>(*offset), SEEK_DATA);
  if (begin < 0) return {};  // Nothing is there yet.
  *offset = static_cast<std::uint64_t>(begin);
  return read_at(fd->get(), *offset, limit_bytes);
}

CollectedOutput collect_output(const Path& spool, const executor::RunResult& result) {
  CollectedOutput collected;
  std::string head = result.error.empty() ? "" : result.error + "\n";
  if (head.size() > executor::kOutputLimitBytes) head.resize(executor::kOutputLimitBytes);
  // A note behind the output stands on a line of its own, for whose beginning there is always room.
  std::string tail = result.trailer.empty() ? "" : "\n" + result.trailer;
  if (tail.size() > executor::kOutputLimitBytes - head.size()) tail.clear();
  const std::size_t room = executor::kOutputLimitBytes - head.size() - tail.size();
  std::string body;
  if (result.output) {
    collected.total_bytes = result.output->size();
    body = result.output->substr(result.output->size() - std::min(room, result.output->size()));
  } else {
    body = read_tail(spool, room, &collected.total_bytes);
  }
  collected.truncated = collected.total_bytes > body.size();
  collected.text = std::move(head);
  collected.text += body;
  const bool begins_line = collected.text.empty() || collected.text.back() == '\n';
  collected.text.append(tail, begins_line && !tail.empty() ? 1 : 0);
  return collected;
}

}  // namespace dkron::node
