#include "lib/process/start.h"

#include <fcntl.h>
#include <sched.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <new>

#include "lib/base/assert.h"
#include "lib/base/sanitizers.h"

namespace dkron::process {
namespace {

constexpr int kFailed = 127;

// ThreadSanitizer puts a fork in its place, which does not wait for the program to begin.
constexpr bool kHasVfork = !kHasThreadSanitizer;

// The C library would change the user of every thread whose memory it sees.
bool become(const Identity& who) {
  return ::syscall(SYS_setgroups, who.groups.size(), who.groups.data()) == 0 &&
         ::syscall(SYS_setresgid, who.gid, who.gid, who.gid) == 0 &&
         ::syscall(SYS_setresuid, who.uid, who.uid, who.uid) == 0;
}

// Not by signal(), of which sanitizers keep a record in memory that the parent may share.
void reset_signals() {
  constexpr std::array<unsigned long, 4> kDefault{};
  constexpr int kSignals = 64;
  for (int number = 1; number <= kSignals; ++number)
    ::syscall(SYS_rt_sigaction, number, kDefault.data(), nullptr, kSignals / 8);
  sigset_t none;
  ::sigemptyset(&none);
  ::sigprocmask(SIG_SETMASK, &none, nullptr);
}

// The root is the last resort, for users such as nobody, whose home does not exist.
bool enter_directory(const StartPlan& plan) {
  const bool has_entered = plan.directory == nullptr || ::chdir(plan.directory) == 0;
  if (plan.fallback_directory == nullptr) return has_entered;
  return (has_entered && ::access(".", R_OK | X_OK) == 0) ||
         ::chdir(plan.fallback_directory) == 0 || ::chdir("/") == 0;
}

[[noreturn]] void run_child(const StartPlan& plan, Handshake::Shared* shared) {
  // In the opposite order of abort(), so that one of the two sees the other.
  shared->pid = ::setsid();
  if (shared->is_aborted) {
    shared->errno_value = ECANCELED;
    ::_exit(kFailed);
  }
  std::array<int, 3> files = plan.files;
  for (int& file : files) {
    if (file <= STDERR_FILENO) file = ::fcntl(file, F_DUPFD, STDERR_FILENO + 1);
  }
  bool is_ready = true;
  for (std::size_t i = 0; i < files.size(); ++i)
    is_ready = is_ready && ::dup2(files[i], static_cast<int>(i)) >= 0;
  // Ours are close-on-exec; libraries may hold some that are not.
  ::close_range(STDERR_FILENO + 1, ~0U, 0);
  if (plan.open_files != nullptr) ::setrlimit(RLIMIT_NOFILE, plan.open_files);
  if (is_ready) shared->step = StartStep::SwitchUser;
  is_ready = is_ready && (plan.identity == nullptr || become(*plan.identity));
  if (is_ready) shared->step = StartStep::EnterDirectory;
  is_ready = is_ready && enter_directory(plan);
  if (is_ready && plan.ends_with != 0) {
    ::prctl(PR_SET_PDEATHSIG, SIGKILL);
    if (::getppid() != plan.ends_with) ::_exit(kFailed);  // The parent has already died.
  }
  if (is_ready) {
    shared->step = StartStep::Execute;
    reset_signals();
    ::execve(plan.path, plan.argv, plan.environment);
  }
  shared->errno_value = errno;
  ::_exit(kFailed);
}

// As vfork(), which stops this thread until the program has begun, but with memory of its own:
// nothing of ours is in reach of the user that the child becomes.
pid_t fork_and_wait() {
  return static_cast<pid_t>(::syscall(SYS_clone, CLONE_VFORK | SIGCHLD, 0, 0, 0, 0));
}

}  // namespace

Handshake::Handshake() {
  void* memory =
      ::mmap(nullptr, sizeof(Shared), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
  DK_ASSERT(memory != MAP_FAILED);
  shared_ = new (memory) Shared();
}

Handshake::~Handshake() {
  ::munmap(shared_, sizeof(Shared));
}

void Handshake::abort() {
  shared_->is_aborted = true;
  if (const pid_t pid = shared_->pid; pid > 0) ::kill(-pid, SIGKILL);
}

std::optional<StartFailure> start_process(const StartPlan& plan, Handshake& handshake, pid_t* pid) {
  sigset_t all;
  sigset_t before;
  ::sigfillset(&all);
  ::pthread_sigmask(SIG_BLOCK, &all, &before);  // A handler of ours must not run in the child.
  Handshake::Shared& shared = handshake.shared();
  shared.errno_value = 0;
  shared.step = StartStep::Create;
  const pid_t child = plan.identity != nullptr || !kHasVfork ? fork_and_wait() : ::vfork();
  if (child == 0) run_child(plan, &shared);
  const int fork_error = child < 0 ? errno : 0;
  ::pthread_sigmask(SIG_SETMASK, &before, nullptr);
  if (fork_error != 0) return StartFailure{StartStep::Create, fork_error};
  shared.pid = 0;
  const int reason = shared.errno_value;
  if (reason == 0) {
    *pid = child;
    return std::nullopt;
  }
  while (::waitpid(child, nullptr, 0) < 0 && errno == EINTR) {
  }
  return StartFailure{shared.step, reason};
}

}  // namespace dkron::process
