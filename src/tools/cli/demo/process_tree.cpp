#include "tools/cli/demo/process_tree.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <cstdio>
#include <cstdlib>

#include "lib/base/assert.h"
#include "lib/base/text/numbers.h"
#include "lib/base/try.h"
#include "lib/process/reaper.h"

namespace dkron::cli {
namespace {

constexpr int kSignalStatusBase = 128;
constexpr int kCannotExecuteStatus = 127;

[[noreturn]] void execute_program(ProcessTree::Program& program) {
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  if (!program.log.empty()) {
    ::setsid();
    const int log = ::open(program.log.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
    ::dup2(::open("/dev/null", O_RDONLY | O_CLOEXEC), STDIN_FILENO);
    ::dup2(log, STDOUT_FILENO);
    ::dup2(log, STDERR_FILENO);
  }
  for (int number = 1; number < NSIG; ++number) ::signal(number, SIG_DFL);
  sigset_t none;
  ::sigemptyset(&none);
  ::sigprocmask(SIG_SETMASK, &none, nullptr);
  ::clearenv();
  for (const auto& [name, value] : program.environment) ::setenv(name.c_str(), value.c_str(), 1);
  std::vector<char*> words(program.arguments.size() + 1);
  std::ranges::transform(program.arguments, words.begin(), [](auto& word) { return word.data(); });
  const bool has_directory = ::chdir(program.directory.c_str()) == 0;
  if (has_directory) ::execv(words.front(), words.data());
  std::perror(has_directory ? words.front() : program.directory.c_str());
  ::_exit(kCannotExecuteStatus);
}

std::vector<pid_t> list_own_children() {
  constexpr std::size_t kStatLimitBytes = 4'096;
  std::vector<pid_t> children;
  std::error_code error;
  for (std::filesystem::directory_iterator next("/proc", error), end; !error && next != end;
       next.increment(error)) {
    const auto pid = whole_number<pid_t>(next->path().filename().string());
    if (!pid) continue;
    // The line is "PID (NAME) STATE PARENT ...", and the name can contain anything.
    const std::string line = read_file(next->path() / "stat", kStatLimitBytes).value_or("");
    const std::size_t name_end = line.rfind(") ");
    if (name_end != line.npos && leading_number<pid_t>(line.substr(name_end + 4)) == ::getpid())
      children.push_back(*pid);
  }
  return children;
}

// Only direct children are signaled, because their IDs cannot be reused until they are collected.
// Their own children then become direct children for the next round.
void kill_descendants() {
  for (;;) {
    std::vector<pid_t> children = list_own_children();
    std::erase_if(children, [](pid_t child) { return ::kill(child, SIGKILL) != 0; });
    if (children.empty()) return;
    for (const pid_t child : children) ::waitpid(child, nullptr, 0);
  }
}

// Returns when the tree is empty or the socket is closed.
void supervise_program(pid_t program, int socket) {
  sigset_t wanted;
  ::sigemptyset(&wanted);
  ::sigaddset(&wanted, SIGCHLD);
  const UniqueFd exits(::signalfd(-1, &wanted, SFD_CLOEXEC));
  std::array<pollfd, 2> events{{{socket, POLLIN, 0}, {exits.get(), POLLIN, 0}}};
  while (exits.is_open() && ::poll(events.data(), events.size(), -1) > 0) {
    if (events[0].revents != 0) {
      int number = 0;
      if (::recv(socket, &number, sizeof number, 0) <= 0) return;
      if (program != 0) ::kill(program, number);
      continue;
    }
    signalfd_siginfo ignored{};
    if (::read(exits.get(), &ignored, sizeof ignored) < 0) return;
    int status = 0;
    while (const pid_t ended = ::waitpid(-1, &status, WNOHANG)) {
      if (ended < 0) return;
      if (ended != program) continue;
      program = 0;
      status = WIFEXITED(status) ? WEXITSTATUS(status) : kSignalStatusBase + WTERMSIG(status);
      ::send(socket, &status, sizeof status, MSG_NOSIGNAL);
    }
  }
}

}  // namespace

Result<pid_t> fork_helper(std::vector<int> kept, const std::function<void()>& body) {
  std::fflush(nullptr);
  ::signal(SIGCHLD, SIG_DFL);  // If it were ignored, the kernel would discard exit statuses.
  sigset_t all;
  sigset_t before;
  ::sigfillset(&all);
  ::sigprocmask(SIG_SETMASK, &all, &before);
  auto pid = process::start_helper([&kept, &body] {
    // With another name, it survives a command that kills every process called dkron.
    ::prctl(PR_SET_NAME, "demo-cleanup");
    std::ranges::sort(kept);
    for (int fd = STDERR_FILENO + 1; fd < kept.back(); ++fd) {
      if (!std::ranges::binary_search(kept, fd)) ::close(fd);
    }
    ::closefrom(kept.back() + 1);
    body();
  });
  ::sigprocmask(SIG_SETMASK, &before, nullptr);
  return pid;
}

Result<std::unique_ptr<ProcessTree>> ProcessTree::start(Program program, int lease) {
  DK_ASSERT(!program.arguments.empty());
  std::array<int, 2> ends{};
  if (::socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends.data()) != 0)
    return fail_errno("cannot create a socket", errno);
  UniqueFd own(ends[0]);
  const UniqueFd other(ends[1]);
  const auto supervise = [&program, &other] {
    ::prctl(PR_SET_CHILD_SUBREAPER, 1);
    const auto child = process::start_helper([&program] { execute_program(program); });
    if (!child) return std::perror("cannot start a process");
    ::setsid();
    supervise_program(*child, other.get());
    kill_descendants();
  };
  DK_ASSIGN(const pid_t supervisor, fork_helper({other.get(), lease}, supervise));
  return std::unique_ptr<ProcessTree>(new ProcessTree(supervisor, std::move(own)));
}

ProcessTree::~ProcessTree() {
  socket_.reset();
  ::waitpid(supervisor_, nullptr, 0);
}

void ProcessTree::send_signal(int number) const {
  ::send(socket_.get(), &number, sizeof number, MSG_NOSIGNAL);
}

std::optional<int> ProcessTree::wait(Duration timeout) {
  pollfd event{socket_.get(), POLLIN, 0};
  if (!status_ && ::poll(&event, 1, static_cast<int>(timeout / milliseconds(1))) > 0) {
    int status = kSignalStatusBase + SIGKILL;  // The program dies with its supervisor.
    ::recv(socket_.get(), &status, sizeof status, 0);
    status_ = status;
  }
  return status_;
}

bool ProcessTree::is_empty() const {
  pollfd hangup{socket_.get(), 0, 0};
  return ::poll(&hangup, 1, 0) > 0;
}

}  // namespace dkron::cli
