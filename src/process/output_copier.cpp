#include "process/output_copier.h"

#include <fcntl.h>
#include <pthread.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/stat.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "base/assert.h"
#include "process/masker.h"
#include "process/process.h"

namespace dkron::process {
namespace {

// A pipe holds as much; it is the most that is read at a time.
constexpr std::size_t kChunkBytes = std::size_t{64} * 1024;
// Then others have their turn.
constexpr int kChunksPerTurn = 16;
constexpr int kPipeEvents = 64;
constexpr std::uint64_t kBlockBytes = 4096;
// What stays where the file system cannot punch holes, so that the end has to be written again.
constexpr std::uint64_t kRewrittenBytes = std::uint64_t{1024} * 1024;
// Says that something is missing. Of all that can be written down about a file, its mode takes no
// room on the disk.
constexpr mode_t kGapMark = S_ISVTX;

class Output {
 public:
  Output(UniqueFd pipe, UniqueFd file, std::uint64_t end,
         const std::vector<std::string>& mask_patterns)
      : pipe_(std::move(pipe)), file_(std::move(file)), end_(end) {
    if (!mask_patterns.empty()) masker_ = std::make_unique<Masker>(mask_patterns);
  }
  int pipe() const { return pipe_.get(); }

  // Copies what is there. False when nobody has the other end of the pipe any more.
  bool copy() {
    std::array<char, kChunkBytes> chunk;
    for (int i = 0; i < kChunksPerTurn; ++i) {
      const ssize_t size = ::read(pipe_.get(), chunk.data(), chunk.size());
      if (size < 0) return errno == EAGAIN || errno == EINTR;
      if (size == 0) return false;
      const std::string_view bytes(chunk.data(), static_cast<std::size_t>(size));
      masker_ == nullptr ? write(bytes) : write(masker_->feed(bytes));
    }
    return true;
  }

  void finish() {
    if (masker_ != nullptr) write(masker_->finish());
  }

 private:
  void write(std::string_view bytes) {
    while (!bytes.empty()) {
      const ssize_t size =
          ::pwrite(file_.get(), bytes.data(), bytes.size(), static_cast<off_t>(end_));
      if (size < 0 && errno == EINTR) continue;
      if (size <= 0) return mark_gap();
      end_ += static_cast<std::uint64_t>(size);
      bytes.remove_prefix(static_cast<std::size_t>(size));
    }
    if (end_ - begin_ > OutputCopier::kLimitBytes) drop_head();
  }

  void mark_gap() {
    if (!std::exchange(has_gap_, true)) ::fchmod(file_.get(), S_IRUSR | S_IWUSR | kGapMark);
  }

  void drop_head() {
    const std::uint64_t begin = (end_ - OutputCopier::kKeptBytes) / kBlockBytes * kBlockBytes;
    constexpr int kPunch = FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE;
    if (::fallocate(file_.get(), kPunch, 0, static_cast<off_t>(begin)) != 0) return rewrite_end();
    begin_ = begin;
  }

  void rewrite_end() {
    begin_ = end_ - kRewrittenBytes;
    std::string tail(kRewrittenBytes, '\0');
    const ssize_t size = ::pread(file_.get(), tail.data(), tail.size(), static_cast<off_t>(begin_));
    if (size < static_cast<ssize_t>(tail.size()) || ::ftruncate(file_.get(), 0) != 0)
      return mark_gap();
    end_ = begin_;
    write(tail);
  }

  UniqueFd pipe_;
  UniqueFd file_;
  std::unique_ptr<Masker> masker_;  // Null: the run has no secrets.
  std::uint64_t begin_ = 0;  // What stands before it was dropped.
  std::uint64_t end_ = 0;
  bool has_gap_ = false;
};

struct flock whole_file(short type) {
  struct flock lock {};
  lock.l_type = type;
  lock.l_whence = SEEK_SET;
  return lock;
}

// With a shared lock, for has_writer().
Result<UniqueFd> open_output(const Path& path, const Path& spare, std::uint64_t* size_bytes) {
  use_spare(spare, path);
  auto file = open_file(path, O_RDWR | O_CREAT);
  if (!file) return file;
  struct flock lock = whole_file(F_RDLCK);
  ::fcntl(file->get(), F_OFD_SETLK, &lock);
  const off_t end = ::lseek(file->get(), 0, SEEK_END);
  if (end < 0) return fail_errno(path.string(), errno);
  *size_bytes = static_cast<std::uint64_t>(end);
  return file;
}

}  // namespace

OutputCopier::OutputCopier()
    : epoll_(::epoll_create1(EPOLL_CLOEXEC)), stop_(::eventfd(0, EFD_CLOEXEC)) {
  DK_ASSERT(epoll_.is_open() && stop_.is_open());
  epoll_event event{};
  event.events = EPOLLIN;
  ::epoll_ctl(epoll_.get(), EPOLL_CTL_ADD, stop_.get(), &event);
  thread_ = std::thread([this] { run(); });
}

OutputCopier::~OutputCopier() {
  ::eventfd_write(stop_.get(), 1);
  thread_.join();
}

Result<UniqueFd> OutputCopier::open(const Path& path, const Path& spare,
                                    const std::vector<std::string>& mask_patterns) {
  std::uint64_t end = 0;
  auto file = open_output(path, spare, &end);
  if (!file) return file;
  std::array<int, 2> ends{};
  if (::pipe2(ends.data(), O_CLOEXEC) != 0) return fail_errno("pipe", errno);
  UniqueFd reader(ends[0]);
  UniqueFd writer(ends[1]);
  ::fcntl(reader.get(), F_SETFL, O_NONBLOCK);
  // Whoever has the pipe may open it again as /dev/stdout, as whatever user. Others cannot reach
  // it.
  ::fchmod(writer.get(), 0666);
  auto output = std::make_unique<Output>(std::move(reader), std::move(*file), end, mask_patterns);
  epoll_event event{};
  event.events = EPOLLIN;
  event.data.ptr = output.get();
  ++open_;
  if (::epoll_ctl(epoll_.get(), EPOLL_CTL_ADD, output->pipe(), &event) != 0) {
    --open_;
    return fail_errno("epoll_ctl", errno);
  }
  static_cast<void>(output.release());  // The thread's from now on.
  return writer;
}

void OutputCopier::run() {
  ::pthread_setname_np(::pthread_self(), "output");
  std::array<epoll_event, kPipeEvents> events;
  bool is_stopping = false;
  while (!is_stopping || open_ > 0) {
    const int count = ::epoll_wait(epoll_.get(), events.data(), kPipeEvents, -1);
    for (int i = 0; i < count; ++i) {
      auto* const output = static_cast<Output*>(events[static_cast<std::size_t>(i)].data.ptr);
      if (output == nullptr) {
        is_stopping = true;
        ::epoll_ctl(epoll_.get(), EPOLL_CTL_DEL, stop_.get(), nullptr);
      } else if (!output->copy()) {
        // Before it is closed: a process that is being started may have a copy for a moment.
        ::epoll_ctl(epoll_.get(), EPOLL_CTL_DEL, output->pipe(), nullptr);
        output->finish();
        delete output;
        --open_;
      }
    }
  }
}

bool has_gap(const Path& output_path) {
  struct stat status {};
  return ::stat(output_path.c_str(), &status) == 0 && (status.st_mode & kGapMark) != 0;
}

bool has_writer(const Path& output_path) {
  auto fd = open_file(output_path, O_RDONLY);
  if (!fd) return false;
  struct flock lock = whole_file(F_WRLCK);
  return ::fcntl(fd->get(), F_OFD_GETLK, &lock) == 0 && lock.l_type != F_UNLCK;
}

}  // namespace dkron::process
