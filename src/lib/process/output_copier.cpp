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
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "lib/base/assert.h"
#include "lib/base/try.h"
#include "lib/process/output_file.h"

namespace dkron::process {
namespace {

// A pipe holds as much; it is the most that is read at a time.
constexpr std::size_t kChunkBytes = std::size_t{64} * 1024;
// Then others have their turn.
constexpr int kChunksPerTurn = 16;
constexpr int kPipeEvents = 64;

}  // namespace

// One pipe. The two sources of a run that keeps its streams share its output file.
class OutputCopier::Source {
 public:
  explicit Source(std::shared_ptr<OutputFile> file) : file_(std::move(file)) {}

  Result<void> keep(StreamKind stream, const Command& command) {
    DK_ASSIGN(own_file_, OutputFile::open(stream_path(command.output_path, stream), {}, {}));
    if (!command.mask_patterns.empty()) masker_ = std::make_unique<Masker>(command.mask_patterns);
    return {};
  }
  void set_pipe(UniqueFd pipe) { pipe_ = std::move(pipe); }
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
    if (file_.use_count() == 1) file_->finish();
  }

 private:
  void write(std::string_view bytes) {
    if (own_file_) own_file_->write(bytes);
    file_->write(bytes);
  }

  UniqueFd pipe_;
  std::shared_ptr<OutputFile> file_;
  std::optional<OutputFile> own_file_;
  // The shared file's masker would miss a secret that the other stream interrupts.
  std::unique_ptr<Masker> masker_;
};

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

Result<OutputCopier::Pipes> OutputCopier::open(const Command& command) {
  DK_ASSIGN(auto opened,
            OutputFile::open(command.output_path, command.spare_path, command.mask_patterns));
  const auto file = std::make_shared<OutputFile>(std::move(opened));
  Pipes pipes;
  auto output = std::make_unique<Source>(file);
  if (command.keeps_streams) {
    auto errors = std::make_unique<Source>(file);
    DK_TRY(output->keep(StreamKind::Output, command));
    DK_TRY(errors->keep(StreamKind::Errors, command));
    DK_ASSIGN(pipes.errors, add_pipe(std::move(errors)));
  }
  DK_ASSIGN(pipes.output, add_pipe(std::move(output)));
  return pipes;
}

Result<UniqueFd> OutputCopier::add_pipe(std::unique_ptr<Source> source) {
  std::array<int, 2> ends{};
  if (::pipe2(ends.data(), O_CLOEXEC) != 0) return fail_errno("pipe", errno);
  UniqueFd reader(ends[0]);
  UniqueFd writer(ends[1]);
  ::fcntl(reader.get(), F_SETFL, O_NONBLOCK);
  // Whoever has the pipe may open it again as /dev/stdout, as whatever user. Others cannot reach
  // it.
  ::fchmod(writer.get(), 0666);
  source->set_pipe(std::move(reader));
  epoll_event event{};
  event.events = EPOLLIN;
  event.data.ptr = source.get();
  ++open_;
  if (::epoll_ctl(epoll_.get(), EPOLL_CTL_ADD, source->pipe(), &event) != 0) {
    --open_;
    return fail_errno("epoll_ctl", errno);
  }
  static_cast<void>(source.release());  // The thread's from now on.
  return writer;
}

void OutputCopier::run() {
  ::pthread_setname_np(::pthread_self(), "output");
  std::array<epoll_event, kPipeEvents> events;
  bool is_stopping = false;
  while (!is_stopping || open_ > 0) {
    const int count = ::epoll_wait(epoll_.get(), events.data(), kPipeEvents, -1);
    for (int i = 0; i < count; ++i) {
      auto* const output = static_cast<Source*>(events[static_cast<std::size_t>(i)].data.ptr);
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
