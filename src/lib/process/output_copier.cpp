#include "lib/process/output_copier.h"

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

#include "lib/base/assert.h"
#include "lib/process/output_file.h"

namespace dkron::process {
namespace {

// A pipe holds as much; it is the most that is read at a time.
constexpr std::size_t kChunkBytes = std::size_t{64} * 1024;
// Then others have their turn.
constexpr int kChunksPerTurn = 16;
constexpr int kPipeEvents = 64;

class Output {
 public:
  Output(UniqueFd pipe, OutputFile file) : pipe_(std::move(pipe)), file_(std::move(file)) {}
  int pipe() const { return pipe_.get(); }

  // Copies what is there. False when nobody has the other end of the pipe any more.
  bool copy() {
    std::array<char, kChunkBytes> chunk;
    for (int i = 0; i < kChunksPerTurn; ++i) {
      const ssize_t size = ::read(pipe_.get(), chunk.data(), chunk.size());
      if (size < 0) return errno == EAGAIN || errno == EINTR;
      if (size == 0) return false;
      file_.write({chunk.data(), static_cast<std::size_t>(size)});
    }
    return true;
  }

  void finish() { file_.finish(); }

 private:
  UniqueFd pipe_;
  OutputFile file_;
};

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
  auto file = OutputFile::open(path, spare, mask_patterns);
  if (!file) return fail(std::move(file.error()));
  std::array<int, 2> ends{};
  if (::pipe2(ends.data(), O_CLOEXEC) != 0) return fail_errno("pipe", errno);
  UniqueFd reader(ends[0]);
  UniqueFd writer(ends[1]);
  ::fcntl(reader.get(), F_SETFL, O_NONBLOCK);
  // Whoever has the pipe may open it again as /dev/stdout, as whatever user. Others cannot reach
  // it.
  ::fchmod(writer.get(), 0666);
  auto output = std::make_unique<Output>(std::move(reader), std::move(*file));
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

}  // namespace dkron::process
