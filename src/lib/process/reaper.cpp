#include "lib/process/reaper.h"

#include <fcntl.h>
#include <sys/prctl.h>
#include <sys/single_threaded.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <cstring>

#include "lib/base/assert.h"
#include "lib/base/sanitizers.h"
#include "lib/process/reaper_process.h"

namespace dkron::process {
namespace {

constexpr std::string_view kTitle = "dkron reaper";
constexpr std::size_t kCommandLineLimitBytes = std::size_t{2} * 1024 * 1024;

Result<std::array<UniqueFd, 2>> make_pair(int type) {
  std::array<int, 2> fds{};
  if (::socketpair(AF_UNIX, type | SOCK_CLOEXEC, 0, fds.data()) != 0)
    return fail_errno("socketpair", errno);
  return std::array<UniqueFd, 2>{UniqueFd(fds[0]), UniqueFd(fds[1])};
}

bool has_one_thread() {
  if (__libc_single_threaded) return true;  // /proc also lists the threads of an emulator.
  struct stat tasks {};
  // ".", ".." and one. ThreadSanitizer starts a thread of its own in a forked process.
  constexpr nlink_t kLinks = kHasThreadSanitizer ? 4 : 3;
  return ::stat("/proc/self/task", &tasks) != 0 || tasks.st_nlink <= kLinks;
}

// Where `ps` looks for the command line are the arguments that this program was started with.
void take_title() {
  ::prctl(PR_SET_NAME, Reaper::kProcessName);
  const auto line = read_file("/proc/self/cmdline", kCommandLineLimitBytes);
  char* const start = program_invocation_name;
  if (!line || !line->starts_with(start)) return;
  std::memset(start, 0, line->size());
  std::memcpy(start, kTitle.data(), std::min(kTitle.size(), line->size() - 1));
}

// Nothing of the parent stays open: who reads its log would wait for the reaper's end too.
UniqueFd leave_parent(UniqueFd control) {
  constexpr int kControl = STDERR_FILENO + 1;
  const int null = ::open("/dev/null", O_RDWR | O_CLOEXEC);
  for (const int fd : {STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO}) ::dup2(null, fd);
  if (control.get() != kControl) control = UniqueFd(::dup3(control.get(), kControl, O_CLOEXEC));
  ::close_range(kControl + 1, ~0U, 0);
  ::setsid();
  // SIGXFSZ: an output may be longer than `ulimit -f` allows.
  for (const int signal : {SIGTERM, SIGINT, SIGQUIT, SIGHUP, SIGUSR1, SIGUSR2, SIGPIPE, SIGXFSZ}) {
    ::signal(signal, SIG_IGN);
  }
  ::signal(SIGCHLD, SIG_DFL);  // Ignored, the kernel would throw exit statuses away.
  return control;
}

}  // namespace

Result<pid_t> start_helper(const std::function<void()>& body) {
  DK_ASSERT(has_one_thread());
  const pid_t pid = ::fork();
  if (pid < 0) return fail_errno("fork", errno);
  if (pid > 0) return pid;
  body();
  ::_exit(0);
}

Result<Reaper> Reaper::start() {
  auto ends = make_pair(SOCK_SEQPACKET);
  if (!ends) return fail(ends.error());
  const auto started = start_helper([&ends] {
    ends->front().reset();
    take_title();
    run_reaper(leave_parent(std::move(ends->back())));
  });
  if (!started) return fail(started.error());
  return Reaper(std::move(ends->front()));
}

Result<UniqueFd> Reaper::connect(int guard) const {
  auto ends = make_pair(SOCK_STREAM);
  if (!ends) return fail(ends.error());
  auto& [own, other] = *ends;
  if (!send_connection(control_.get(), other.get(), guard))
    return fail(ErrorCode::Unavailable, "the reaper process, which starts shell jobs, has exited");
  return std::move(own);
}

}  // namespace dkron::process
