// Launch: how one process comes to life. A Launcher belongs to one thread that may block: one of
// the reaper's, or a worker that runs a command to its end (process/capture.h).
#pragma once

#include <signal.h>
#include <sys/resource.h>

#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "lib/process/process.h"
#include "lib/process/start.h"

namespace dkron::process {

// A running child that is not watched yet. Unless it is taken over, the destructor kills its group:
// a process that nobody knows of must not go on working.
class Started {
 public:
  Started(ProcessId id, UniqueFd pidfd) : id_(id), pidfd_(std::move(pidfd)) {}
  Started(Started&& other) noexcept = default;
  Started& operator=(Started&&) = delete;
  ~Started();
  ProcessId id() const { return id_; }
  int pidfd() const { return pidfd_.get(); }
  UniqueFd take_pidfd() { return std::move(pidfd_); }

 private:
  ProcessId id_;
  UniqueFd pidfd_;
};

// All that a start needs to know.
struct Prepared {
  Command command;
  std::string path;
  std::optional<Identity> identity{};  // Nothing: that of this process.
  UniqueFd input{};
  bool has_default_directory = false;  // The job has named none.
  bool ends_with_thread = false;  // The kernel kills it when the thread that started it ends.
};
// Looks up the program and the user. Both may hang: a directory of PATH may be a network's, and so
// may be the database of users.
Result<Prepared> prepare(Command command);

class Launcher {
 public:
  // `open_files`: the limit that children get instead of that of this process.
  explicit Launcher(std::optional<rlimit> open_files = std::nullopt);
  // With stdout and stderr on these descriptors. Hangs as long as the working directory or the
  // program does.
  Result<Started> start(const Prepared& prepared, int output, int errors);
  // Any thread. What is being started is killed, and nothing is started any more.
  void abort() { handshake_.abort(); }
  bool is_aborted() { return handshake_.shared().is_aborted; }

 private:
  std::optional<rlimit> open_files_;
  Handshake handshake_;
  UniqueFd null_;
};

// Whether the kernel has the calls by which children are watched. The error says what is missing.
Result<void> check_kernel();

// How a child ended, as waitid() tells it.
ExitStatus to_exit_status(const siginfo_t& info);

// Field 22 of /proc/<pid>/stat; 0 when there is no such process.
std::uint64_t read_start_time_ticks(pid_t pid);

}  // namespace dkron::process
