#include "lib/process/launch.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <cstdio>
#include <cstring>

#include "lib/base/assert.h"
#include "lib/base/log.h"
#include "lib/base/text/numbers.h"
#include "lib/process/start_failure.h"
#include "lib/process/user.h"

namespace dkron::process {
namespace {

bool has_nul(const std::vector<std::string>& texts) {
  for (const std::string& text : texts) {
    if (text.find('\0') != std::string::npos) return true;
  }
  return false;
}

std::vector<char*> to_c_array(const std::vector<std::string>& texts) {
  std::vector<char*> array;
  array.reserve(texts.size() + 1);
  // The signature of exec lacks the const that it keeps.
  for (const std::string& text : texts) array.push_back(const_cast<char*>(text.c_str()));
  array.push_back(nullptr);
  return array;
}

// The input as a file in memory: unlike a pipe it takes any length at once.
Result<UniqueFd> make_input(const std::string& input) {
  UniqueFd memory(::memfd_create("stdin", MFD_CLOEXEC));
  if (!memory.is_open()) return fail_errno("memfd_create", errno);
  if (auto written = write_all(memory.get(), input, "stdin"); !written)
    return fail(written.error());
  if (::lseek(memory.get(), 0, SEEK_SET) != 0) return fail_errno("lseek", errno);
  return memory;
}

}  // namespace

Started::~Started() {
  if (!pidfd_.is_open()) return;
  ::kill(-id_.pid, SIGKILL);
  siginfo_t ignored;
  while (::waitid(P_PIDFD, static_cast<id_t>(pidfd_.get()), &ignored, WEXITED) != 0 &&
         errno == EINTR) {
  }
}

Launcher::Launcher(std::optional<rlimit> open_files) : open_files_(open_files) {
  auto opened = open_file("/dev/null", O_RDWR);
  if (opened) {
    null_ = std::move(*opened);
  } else {
    log::error("process: Cannot open /dev/null", {{"error", opened.error()}});
  }
}

Result<Prepared> prepare(Command command) {
  DK_ASSERT(!command.argv.empty());
  auto path = find_program(command.argv.front(), command.search_path);
  if (!path) return fail(path.error());
  Prepared prepared;
  if (!command.user.empty()) {
    auto identity = become_user(&command);
    if (!identity) return fail(identity.error());
    prepared.identity = std::move(*identity);
  }
  if (has_nul(command.argv) || command.working_directory.find('\0') != std::string::npos) {
    return fail(ErrorCode::Io, fork_exec_text(*path, EINVAL));
  }
  if (has_nul(command.environment)) {
    return fail(ErrorCode::InvalidArgument, "exec: environment variable contains NUL");
  }
  if (!command.input.empty()) {
    auto input = make_input(command.input);
    if (!input) return fail(input.error());
    prepared.input = std::move(*input);
  }
  std::string& directory = command.working_directory;
  prepared.has_default_directory = directory.empty();
  if (const Path base = command.job_directory; !base.empty()) {
    ::mkdir(base.c_str(), 0700);  // An earlier job may have removed it.
    directory = directory.empty() ? base : base / directory;
  }
  prepared.path = std::move(*path);
  prepared.command = std::move(command);
  return prepared;
}

Result<Started> Launcher::start(const Prepared& prepared, int output, int errors) {
  const std::vector<char*> argv = to_c_array(prepared.command.argv);
  const std::vector<char*> environment = to_c_array(prepared.command.environment);
  const std::string& directory = prepared.command.working_directory;
  StartPlan plan;
  plan.path = prepared.path.c_str();
  plan.argv = argv.data();
  plan.environment = environment.data();
  if (!directory.empty()) plan.directory = directory.c_str();
  plan.files = {prepared.input.is_open() ? prepared.input.get() : null_.get(), output,
                prepared.command.discard_stderr ? null_.get() : errors};
  if (prepared.identity) plan.identity = &*prepared.identity;
  if (prepared.identity && prepared.has_default_directory)
    plan.fallback_directory = prepared.identity->home.c_str();
  if (open_files_) plan.open_files = &*open_files_;
  if (prepared.ends_with_thread) plan.ends_with = ::getpid();
  pid_t pid = 0;
  if (const auto failure = start_process(plan, handshake_, &pid))
    return fail(ErrorCode::Io, explain_start_failure(prepared, *failure));
  // The child is not collected yet, so its number is still its own.
  UniqueFd pidfd(static_cast<int>(::syscall(SYS_pidfd_open, pid, 0)));
  if (!pidfd.is_open()) {
    const int reason = errno;
    ::kill(-pid, SIGKILL);
    while (::waitpid(pid, nullptr, 0) < 0 && errno == EINTR) {
    }
    return fail_errno(
        prepared.path + " started, but was killed because it cannot be watched: pidfd_open",
        reason);
  }
  return Started({pid, read_start_time_ticks(pid)}, std::move(pidfd));
}

Result<void> check_kernel() {
  const auto missing = [](const std::string& call, int reason) {
    return fail(ErrorCode::Unsupported,
                "cannot watch the processes of jobs: " + call + ": " + go_error_text(reason) +
                    ". dkron needs Linux 5.4 or later with /proc mounted, and a seccomp profile "
                    "that allows pidfd_open and pidfd_send_signal");
  };
  const UniqueFd self(static_cast<int>(::syscall(SYS_pidfd_open, ::getpid(), 0)));
  int reason = errno;
  if (!self.is_open()) return missing("pidfd_open", reason);
  reason = ::syscall(SYS_pidfd_send_signal, self.get(), 0, nullptr, 0) == 0 ? 0 : errno;
  if (reason != 0) return missing("pidfd_send_signal", reason);
  // A process is not its own child, so a kernel that knows P_PIDFD says ECHILD.
  siginfo_t info{};
  reason = ::waitid(P_PIDFD, static_cast<id_t>(self.get()), &info, WEXITED | WNOHANG) == 0 ? ECHILD
                                                                                           : errno;
  if (reason != ECHILD) return missing("waitid with P_PIDFD", reason);
  reason = ::access("/proc/self/stat", R_OK) == 0 ? 0 : errno;
  if (reason != 0) return missing("/proc/self/stat", reason);
  return {};
}

ExitStatus to_exit_status(const siginfo_t& info) {
  ExitStatus status;
  if (info.si_code == CLD_EXITED) {
    status.code = info.si_status;
  } else {
    status.signal = info.si_status;
    status.core_dumped = info.si_code == CLD_DUMPED;
  }
  return status;
}

std::uint64_t read_start_time_ticks(pid_t pid) {
  char name[32];
  std::snprintf(name, sizeof name, "/proc/%d/stat", static_cast<int>(pid));
  const UniqueFd fd(::open(name, O_RDONLY | O_CLOEXEC));
  if (!fd.is_open()) return 0;
  char buffer[1024];
  const ssize_t size = ::read(fd.get(), buffer, sizeof buffer);
  if (size <= 0) return 0;
  std::string_view text(buffer, static_cast<std::size_t>(size));
  // Field 2 is the program's name in parentheses, which may itself hold blanks and parentheses.
  const std::size_t name_end = text.rfind(')');
  if (name_end == std::string_view::npos) return 0;
  text.remove_prefix(name_end + 1);
  for (int field = 3; field <= 22; ++field) {
    const std::size_t blank = text.find(' ');
    if (blank == std::string_view::npos) return 0;
    text.remove_prefix(blank + 1);
  }
  return leading_number(text);
}

}  // namespace dkron::process
