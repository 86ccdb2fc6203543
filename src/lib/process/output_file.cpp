#include "lib/process/output_file.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <utility>

#include "lib/process/process.h"

namespace dkron::process {
namespace {

constexpr std::uint64_t kBlockBytes = 4096;
// How much is kept if the file system cannot punch holes, so that the end must be written again.
constexpr std::uint64_t kRewrittenBytes = std::uint64_t{1024} * 1024;
// Marks a file with missing bytes. Changing its mode needs no disk space.
constexpr mode_t kGapMark = S_ISVTX;

struct flock whole_file(short type) {
  struct flock lock{};
  lock.l_type = type;
  lock.l_whence = SEEK_SET;
  return lock;
}

}  // namespace

Result<OutputFile> OutputFile::open(const Path& path, const Path& spare,
                                    const std::vector<std::string>& mask_patterns) {
  use_spare(spare, path);
  auto file = open_file(path, O_RDWR | O_CREAT);
  if (!file) return fail(std::move(file.error()));
  struct flock lock = whole_file(F_RDLCK);
  ::fcntl(file->get(), F_OFD_SETLK, &lock);
  const off_t end = ::lseek(file->get(), 0, SEEK_END);
  if (end < 0) return fail_errno(path.string(), errno);
  OutputFile output;
  output.file_ = std::move(*file);
  output.rewind(mask_patterns);
  output.end_ = static_cast<std::uint64_t>(end);
  return output;
}

void OutputFile::write(std::string_view bytes) {
  masker_ == nullptr ? store(bytes) : store(masker_->feed(bytes));
}

void OutputFile::finish() {
  if (masker_ != nullptr) store(masker_->finish());
}

void OutputFile::rewind(const std::vector<std::string>& mask_patterns) {
  masker_ = mask_patterns.empty() ? nullptr : std::make_unique<Masker>(mask_patterns);
  begin_ = end_ = 0;
}

void OutputFile::truncate() {
  if (::ftruncate(file_.get(), static_cast<off_t>(end_)) != 0) mark_gap();
}

void OutputFile::store(std::string_view bytes) {
  while (!bytes.empty()) {
    const ssize_t size =
        ::pwrite(file_.get(), bytes.data(), bytes.size(), static_cast<off_t>(end_));
    if (size < 0 && errno == EINTR) continue;
    if (size <= 0) return mark_gap();
    end_ += static_cast<std::uint64_t>(size);
    bytes.remove_prefix(static_cast<std::size_t>(size));
  }
  if (end_ - begin_ > kLimitBytes) drop_head();
}

void OutputFile::mark_gap() {
  if (!std::exchange(has_gap_, true)) ::fchmod(file_.get(), S_IRUSR | S_IWUSR | kGapMark);
}

void OutputFile::drop_head() {
  const std::uint64_t begin = (end_ - kKeptBytes) / kBlockBytes * kBlockBytes;
  constexpr int kPunch = FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE;
  if (::fallocate(file_.get(), kPunch, 0, static_cast<off_t>(begin)) != 0) return rewrite_end();
  begin_ = begin;
}

void OutputFile::rewrite_end() {
  begin_ = end_ - kRewrittenBytes;
  std::string tail(kRewrittenBytes, '\0');
  const ssize_t size = ::pread(file_.get(), tail.data(), tail.size(), static_cast<off_t>(begin_));
  if (size < static_cast<ssize_t>(tail.size()) || ::ftruncate(file_.get(), 0) != 0)
    return mark_gap();
  end_ = begin_;
  store(tail);
}

Path stream_path(const Path& output_path, StreamKind stream) {
  return output_path.string() + (stream == StreamKind::Output ? ".stdout" : ".stderr");
}

bool has_gap(const Path& output_path) {
  struct stat status{};
  return ::stat(output_path.c_str(), &status) == 0 && (status.st_mode & kGapMark) != 0;
}

bool has_writer(const Path& output_path) {
  auto fd = open_file(output_path, O_RDONLY);
  if (!fd) return false;
  struct flock lock = whole_file(F_WRLCK);
  return ::fcntl(fd->get(), F_OFD_GETLK, &lock) == 0 && lock.l_type != F_UNLCK;
}

}  // namespace dkron::process
