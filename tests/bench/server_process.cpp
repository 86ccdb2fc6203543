#include "server_process.h"

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <fstream>
#include <thread>
#include <utility>

#include "child_process.h"

namespace dkron::bench {
namespace {

constexpr int kStartLimitMs = 600'000;

double steady_seconds() {
  return std::chrono::duration<double>(std::chrono::steady_clock::now().time_since_epoch()).count();
}

double read_proc_field(pid_t pid, const char* file_name, const char* label) {
  std::ifstream file("/proc/" + std::to_string(pid) + "/" + file_name);
  std::string word;
  double value = 0;
  while (file >> word && word != label) {
  }
  file >> value;
  return value;
}

// `task` is the directory of a process or thread in /proc. Returns 0 if it has ended.
double read_cpu_seconds(const std::filesystem::path& task) {
  std::string text;
  if (!std::getline(std::ifstream(task / "stat"), text)) return 0;
  unsigned long user = 0, system = 0;
  // Fields 14 and 15; the name in field 2 is in parentheses.
  std::sscanf(text.c_str() + text.rfind(')') + 2,
              "%*c %*d %*d %*d %*d %*d %*u %*u %*u %*u %*u %lu %lu", &user, &system);
  return static_cast<double>(user + system) / static_cast<double>(::sysconf(_SC_CLK_TCK));
}

}  // namespace

ServerProcess::ServerProcess(std::string binary, std::vector<std::string> arguments)
    : binary_(std::move(binary)), up_mark_("cluster leadership acquired") {
  arguments_ = {"--server",
                "--bootstrap-expect=1",
                "--node-name=bench",
                "--bind-addr=127.0.0.1:0",
                "--advertise-addr=127.0.0.1:0",
                "--rpc-port=0"};
  arguments_.insert(arguments_.end(), arguments.begin(), arguments.end());
  directory_ = make_temporary_directory();
  start();
}

ServerProcess::ServerProcess(std::string binary, const Place& place,
                             std::vector<std::string> arguments)
    : binary_(std::move(binary)),
      up_mark_(place.is_server ? "Running HTTP server" : "Running the agent's RPC") {
  arguments_ = {"--node-name=" + place.name, "--bind-addr=" + place.ip + ":8946",
                "--advertise-addr=" + place.ip + ":8946", "--profile=local",
                "--retry-interval=200ms"};
  if (place.is_server) arguments_.push_back("--server");
  if (place.expect > 0) arguments_.push_back("--bootstrap-expect=" + std::to_string(place.expect));
  for (const std::string& ip : place.joins) arguments_.push_back("--retry-join=" + ip + ":8946");
  arguments_.insert(arguments_.end(), arguments.begin(), arguments.end());
  directory_ = make_temporary_directory();
  start();
}

ServerProcess::~ServerProcess() {
  stop();
  std::error_code ignored;
  std::filesystem::remove_all(directory_, ignored);
}

void ServerProcess::start() {
  int pipe[2];
  if (::pipe2(pipe, O_CLOEXEC) != 0) fatal("pipe failed");
  std::vector<std::string> command = {binary_, "agent",
                                      "--data-dir=" + (directory_ / "data").string(),
                                      "--http-addr=127.0.0.1:0", "--drain-timeout=5s"};
  command.insert(command.end(), arguments_.begin(), arguments_.end());
  pid_ = start_child(command, pipe[1], STDERR_FILENO);
  ::close(pipe[1]);
  log_fd_ = pipe[0];
  std::string log;
  while (log.find(up_mark_) == std::string::npos) {
    pollfd poll{log_fd_, POLLIN, 0};
    char buffer[4096];
    if (::poll(&poll, 1, kStartLimitMs) <= 0) fatal("the node does not come up:\n" + log);
    const ssize_t n = ::read(log_fd_, buffer, sizeof buffer);
    if (n <= 0) fatal("the server ended:\n" + log);
    log.append(buffer, static_cast<std::size_t>(n));
  }
  const std::string mark = "address=\"127.0.0.1:";
  const auto at = log.find(mark);
  if (at != std::string::npos) {  // Agents have none.
    port_ = static_cast<std::uint16_t>(std::atoi(log.c_str() + at + mark.size()));
  }
  // The log is read on, so that the server never waits for it.
  std::thread([fd = log_fd_] {
    char buffer[4096];
    while (::read(fd, buffer, sizeof buffer) > 0) {
    }
    ::close(fd);
  }).detach();
}

void ServerProcess::stop() {
  if (pid_ == 0) return;
  ::kill(pid_, SIGTERM);
  wait_for_child(pid_);
  pid_ = 0;
}

void ServerProcess::kill() {
  if (pid_ == 0) return;
  ::kill(pid_, SIGKILL);
  wait_for_child(pid_);
  pid_ = 0;
}

void ServerProcess::revive() {
  start();
}

double ServerProcess::restart() {
  stop();
  const double before = steady_seconds();
  start();
  return steady_seconds() - before;
}

double ServerProcess::resident_mb() const {
  std::ifstream file("/proc/" + std::to_string(pid_) + "/statm");
  double total = 0, resident = 0;
  file >> total >> resident;
  return resident * static_cast<double>(::sysconf(_SC_PAGESIZE)) / 1e6;
}

double ServerProcess::peak_resident_mb() const {
  return read_proc_field(pid_, "status", "VmHWM:") * 1024 / 1e6;
}

double ServerProcess::anonymous_mb() const {
  return read_proc_field(pid_, "smaps_rollup", "Anonymous:") * 1024 / 1e6;
}

double ServerProcess::cpu_seconds() const {
  return read_cpu_seconds("/proc/" + std::to_string(pid_));
}

double ServerProcess::main_thread_cpu_seconds() const {
  return read_cpu_seconds("/proc/" + std::to_string(pid_) + "/task/" + std::to_string(pid_));
}

// Threads that the Raft thread starts inherit its name, so this takes the busiest of that name.
double ServerProcess::raft_thread_cpu_seconds() const {
  double busiest = 0;
  for (const auto& task :
       std::filesystem::directory_iterator("/proc/" + std::to_string(pid_) + "/task")) {
    std::string name;
    std::getline(std::ifstream(task.path() / "comm"), name);
    if (name == "raft") busiest = std::max(busiest, read_cpu_seconds(task.path()));
  }
  return busiest;
}

double ServerProcess::written_bytes() const {
  return read_proc_field(pid_, "io", "write_bytes:");
}

void wait_seconds(double seconds) {
  std::this_thread::sleep_for(std::chrono::duration<double>(seconds));
}

double raw_sync_rate(double seconds) {
  std::string path = (std::filesystem::temp_directory_path() / "dkron-bench-sync-XXXXXX").string();
  const int fd = ::mkstemp(path.data());
  if (fd < 0) fatal("mkstemp failed");
  ::unlink(path.c_str());
  const std::vector<char> segment(8 * 1024 * 1024, 'x');
  if (::pwrite(fd, segment.data(), segment.size(), 0) < 0 || ::fsync(fd) != 0)
    fatal("cannot write");
  const double before = steady_seconds();
  int writes = 0;
  while (steady_seconds() - before < seconds) {
    if (::pwrite(fd, segment.data(), 4096, (writes % 2000) * 4096L) < 0 || ::fdatasync(fd) != 0)
      fatal("cannot write");
    ++writes;
  }
  const double rate = writes / (steady_seconds() - before);
  ::close(fd);
  return rate;
}

double raw_spawn_rate(int count, int at_once) {
  struct Child {
    int pidfd;
    int output;
    pid_t pid;
  };
  std::vector<Child> children;
  int started = 0;
  const double before = steady_seconds();
  while (started < count || !children.empty()) {
    while (started < count && static_cast<int>(children.size()) < at_once) {
      int pipe[2];
      if (::pipe2(pipe, O_CLOEXEC) != 0) fatal("pipe failed");
      const pid_t pid = start_child({"/bin/true"}, pipe[1], STDOUT_FILENO);
      ::close(pipe[1]);
      children.push_back({static_cast<int>(::syscall(SYS_pidfd_open, pid, 0)), pipe[0], pid});
      ++started;
    }
    std::vector<pollfd> polls;
    for (const Child& child : children) polls.push_back({child.pidfd, POLLIN, 0});
    ::poll(polls.data(), polls.size(), 1000);
    for (std::size_t i = children.size(); i-- > 0;) {
      if (polls[i].revents == 0) continue;
      wait_for_child(children[i].pid);
      ::close(children[i].pidfd);
      ::close(children[i].output);
      children.erase(children.begin() + static_cast<std::ptrdiff_t>(i));
    }
  }
  return count / (steady_seconds() - before);
}

}  // namespace dkron::bench
