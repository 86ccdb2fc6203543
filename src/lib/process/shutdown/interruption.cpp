#include "lib/process/shutdown/interruption.h"

#include <fcntl.h>
#include <sys/signalfd.h>
#include <unistd.h>

#include <algorithm>

#include "lib/base/assert.h"
#include "lib/base/clock.h"

namespace dkron::process {
namespace {

// The file of a shutdown is empty, so that it also fits on a full disk.
constexpr std::string_view kServiceStopText = "service";
constexpr std::size_t kShortFileLimitBytes = 64;
// For the last output of a killed job, or for a process that hangs in the kernel.
constexpr Duration kWaitAfterKill = seconds(2);

// Process 1, a user's instance of systemd, or the programs with which SysV init and OpenRC end all
// processes.
bool is_service_manager(std::uint32_t pid) {
  if (pid == 1) return true;
  const std::string name =
      read_file("/proc/" + std::to_string(pid) + "/comm", kShortFileLimitBytes).value_or("");
  return name == "systemd\n" || name == "killall5\n" || name == "kill_all\n";
}

// False if the job has been interrupted before, perhaps by another reaper.
bool store_interruption(const Path& output_path, Interruption cause) {
  const Path path = interruption_path(output_path);
  const auto file = open_file(path, O_WRONLY | O_CREAT | O_EXCL);
  if (!file) return ::access(path.c_str(), F_OK) != 0;
  if (cause == Interruption::ServiceStop)
    static_cast<void>(write_all(file->get(), kServiceStopText, path));
  return true;
}

}  // namespace

Interrupter::Interrupter() {
  sigset_t signals;
  ::sigemptyset(&signals);
  for (const int signal : {SIGTERM, SIGINT, SIGQUIT, kShutdownSignal})
    ::sigaddset(&signals, signal);
  ::sigprocmask(SIG_BLOCK, &signals, nullptr);
  signals_ = UniqueFd(::signalfd(-1, &signals, SFD_NONBLOCK | SFD_CLOEXEC));
  DK_ASSERT(signals_.is_open());
}

Interruption Interrupter::take_signals() {
  Interruption cause = Interruption::None;
  for (signalfd_siginfo info{}; ::read(signals_.get(), &info, sizeof info) > 0;) {
    if (static_cast<int>(info.ssi_signo) == kShutdownSignal) {
      cause = Interruption::Shutdown;
    } else if (cause == Interruption::None && is_service_manager(info.ssi_pid)) {
      cause = Interruption::ServiceStop;
    }
  }
  return cause;
}

void Interrupter::interrupt(Interruption cause, Job* job) {
  DK_ASSERT(cause != Interruption::None && job->pid > 1);
  if (job->interruption == Interruption::None) job->interruption = cause;
  const bool is_first = store_interruption(job->output_path, cause);
  if (cause != Interruption::Shutdown) return;
  ProcessGroup group(job->pid);
  // Many programs abandon their cleanup on a second SIGTERM.
  if (is_first) group.signal(SIGTERM);
  group.signal(SIGCONT);
  stopping_.push_back({group, system_clock().steady() + std::min(job->grace, kShutdownGraceLimit),
                       job->output_path});
  const Path directory = job->output_path.parent_path();
  if (directories_.contains(directory)) return;
  if (auto opened = open_file(directory, O_RDONLY)) directories_[directory] = std::move(*opened);
}

bool Interrupter::continue_shutdown() {
  const Duration now = system_clock().steady();
  std::erase_if(stopping_, [now](Stopping& job) {
    const bool is_running = job.group.signal(now >= job.kill_at ? SIGKILL : 0);
    return now >= job.kill_at + kWaitAfterKill || (!is_running && !has_writer(job.output_path));
  });
  return !stopping_.empty();
}

void Interrupter::sync() const {
  for (const auto& [path, directory] : directories_) ::syncfs(directory.get());
}

Path interruption_path(const Path& output_path) {
  return output_path.string() + ".interrupted";
}

Interruption read_interruption(const Path& output_path) {
  const auto text = read_file(interruption_path(output_path), kShortFileLimitBytes);
  if (!text) return Interruption::None;
  return *text == kServiceStopText ? Interruption::ServiceStop : Interruption::Shutdown;
}

std::string describe(Interruption cause) {
  DK_ASSERT(cause != Interruption::None);
  return cause == Interruption::Shutdown
             ? "interrupted: the host or container was shut down"
             : "interrupted: the service manager told the job to stop, because the host was shut "
               "down or all processes of the service were stopped";
}

}  // namespace dkron::process
