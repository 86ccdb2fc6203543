#include "extensions/plugin/child.h"

#include <fcntl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <csignal>
#include <utility>
#include <vector>

namespace dkron::plugin {
namespace {

struct Pipe {
  UniqueFd reader;
  UniqueFd writer;
};

Result<Pipe> make_pipe() {
  std::array<int, 2> ends{};
  if (::pipe2(ends.data(), O_CLOEXEC) != 0) return fail_errno("pipe", errno);
  ::fcntl(ends[0], F_SETFL, O_NONBLOCK);
  return Pipe{UniqueFd(ends[0]), UniqueFd(ends[1])};
}

// The agent's settings include secrets, and an inherited PLUGIN_* would change the protocol.
std::vector<std::string> plugin_environment(const Path& socket_directory) {
  std::vector<std::string> environment{
      std::string("DKRON_PLUGIN_MAGIC_COOKIE=") +
          "b29a76488b6f3ca7955c5f769b50641f0fcd88748d8cedecda313d516320ca19",
      "PLUGIN_PROTOCOL_VERSIONS=1", "PLUGIN_MIN_PORT=10000", "PLUGIN_MAX_PORT=25000",
      "PLUGIN_UNIX_SOCKET_DIR=" + socket_directory.string()};
  for (const char* const* entry = ::environ; *entry != nullptr; ++entry) {
    const std::string_view variable = *entry;
    if (!variable.starts_with("DKRON_") && !variable.starts_with("PLUGIN_"))
      environment.emplace_back(variable);
  }
  return environment;
}

}  // namespace

Child::Child(net::Loop& loop, LogForwarder& log, Events events)
    : loop_(loop), log_(log), events_(std::move(events)) {}

Result<void> Child::start(const Path& program, const Path& working_directory) {
  auto directory = Scratch::make();
  if (!directory) {
    return fail(ErrorCode::Io,
                "cannot create a directory in TMPDIR or /tmp: " + directory.error().message);
  }
  directory_ = std::move(*directory);
  auto output = make_pipe();
  auto errors = make_pipe();
  if (!output || !errors) return fail(output ? errors.error() : output.error());
  process::Prepared prepared;
  prepared.path = program.string();
  prepared.command.argv = {prepared.path};
  prepared.command.environment = plugin_environment(directory_->path());
  prepared.command.working_directory = working_directory;
  prepared.ends_with_thread = true;
  auto started = process::Launcher().start(prepared, output->writer.get(), errors->writer.get());
  if (!started) return fail(started.error());
  process_.emplace(std::move(*started));
  stdout_.emplace(loop_, std::move(output->reader), std::bind_front(&Child::read_stdout, this));
  stderr_.emplace(loop_, std::move(errors->reader), std::bind_front(&Child::read_stderr, this));
  exit_watch_ = loop_.watch_readable(process_->pidfd(), [this] { on_exit(); });
  return {};
}

// The process is collected only by the destructor, so its number cannot have been reused.
void Child::kill() const {
  ::kill(-pid(), SIGKILL);
}

bool Child::read_stdout(int fd) {
  const auto bytes = read_some(fd);
  if (!bytes) return false;
  if (!first_line_) return true;  // The rest is discarded, so that the pipe never fills.
  const std::size_t end = bytes->find('\n');
  first_line_->append(*bytes, 0, end);
  if (end != std::string::npos || first_line_->size() > kHandshakeLimitBytes) {
    events_.on_first_line(*first_line_);
    first_line_.reset();
  }
  return true;
}

bool Child::read_stderr(int fd) {
  const auto bytes = read_some(fd);
  if (bytes) log_.feed(LogForwarder::Source::Log, *bytes);
  return bytes.has_value();
}

void Child::on_exit() {
  // One read empties a pipe, which may hold the reason.
  read_stdout(stdout_->fd());
  read_stderr(stderr_->fd());
  siginfo_t info{};
  ::waitid(P_PIDFD, static_cast<id_t>(process_->pidfd()), &info, WEXITED | WNOWAIT | WNOHANG);
  const process::ExitStatus status = process::to_exit_status(info);
  events_.on_exit(status.success() ? "exit status 0" : process::describe(status));
}

}  // namespace dkron::plugin
