// Processes that outlived the program that had them started.
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#include <algorithm>

#include "lib/process/launch.h"
#include "lib/process/process.h"
#include "lib/process/process_group.h"

namespace dkron::process {
namespace {

// The reaper writes the exit down and then collects the process. One that nobody collects had
// another parent (its reaper was killed).
constexpr Duration kCollectedPause = milliseconds(5);
constexpr int kCollectedTries = 6000;

class AdoptedChild final : public Child {
 public:
  AdoptedChild(net::Loop& loop, ProcessId id, UniqueFd pidfd, Path output_path,
               std::function<void(std::optional<Exit>)> ended)
      : id_(id),
        group_(id.pid),
        pidfd_(std::move(pidfd)),
        output_path_(std::move(output_path)),
        ended_(std::move(ended)),
        timer_(loop.make_timer()) {
    watch_ = loop.watch_readable(pidfd_.get(), [this] { await_exit(); });
  }
  ~AdoptedChild() override { watch_.reset(); }  // Before the descriptor is closed.
  ProcessId id() const override { return id_; }
  bool signal_group(int signal) override { return group_.signal(signal); }
  void release() override {}  // It was, by who wrote its exit down.

 private:
  void await_exit() {
    const bool is_collected = ::syscall(SYS_pidfd_send_signal, pidfd_.get(), 0, nullptr, 0) != 0;
    if (is_collected || ++tries_ > kCollectedTries) {
      // The callback may destroy this object.
      const auto ended = std::move(ended_);
      return ended(read_exit(output_path_));
    }
    timer_->start(kCollectedPause, [this] { await_exit(); });
  }

  ProcessId id_;
  ProcessGroup group_;
  UniqueFd pidfd_;
  Path output_path_;
  std::function<void(std::optional<Exit>)> ended_;
  std::unique_ptr<net::Timer> timer_;
  std::unique_ptr<net::Loop::Watch> watch_;
  int tries_ = 0;
};

}  // namespace

std::unique_ptr<Child> adopt(net::Loop& loop, ProcessId id, const Path& output_path,
                             std::function<void(std::optional<Exit>)> ended) {
  if (id.pid <= 0 || id.start_time_ticks == 0) return nullptr;
  UniqueFd pidfd(static_cast<int>(::syscall(SYS_pidfd_open, id.pid, 0)));
  // Compared after the open: from here on the descriptor stands for what was compared.
  const bool is_same = pidfd.is_open() && read_start_time_ticks(id.pid) == id.start_time_ticks;
  if (!is_same) return nullptr;
  return std::make_unique<AdoptedChild>(loop, id, std::move(pidfd), output_path, std::move(ended));
}

Duration age_of(ProcessId id) {
  timespec now{};
  ::clock_gettime(CLOCK_BOOTTIME, &now);
  const auto ticks_per_second = static_cast<std::uint64_t>(::sysconf(_SC_CLK_TCK));
  const Duration started =
      seconds(static_cast<std::int64_t>(id.start_time_ticks / ticks_per_second)) +
      milliseconds(static_cast<std::int64_t>(id.start_time_ticks % ticks_per_second * 1000 /
                                             ticks_per_second));
  return std::max(seconds(now.tv_sec) + nanoseconds(now.tv_nsec) - started, Duration(0));
}

}  // namespace dkron::process
