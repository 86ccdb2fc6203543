// Child processes: start, watch, end.
//
// A Spawner has the reaper (reaper.h) start them, because that outlives this program, and because a
// start blocks for 0.2-1.5 ms, on a slow disk more, and on one that hangs for ever. Each child
// leads its own session and process group, has stdout and stderr on a pipe to its output file,
// default signal dispositions, an empty signal mask, and no other descriptor of ours. All callbacks
// run on the loop's thread.
#pragma once

#include <sys/types.h>

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "lib/base/error.h"
#include "lib/base/file.h"
#include "lib/base/time.h"
#include "lib/net/loop.h"

namespace dkron::process {

struct ProcessId {
  pid_t pid = 0;
  std::uint64_t start_time_ticks = 0;  // Field 22 of /proc/<pid>/stat: tells a reused pid.
  friend bool operator==(const ProcessId&, const ProcessId&) = default;
};

struct Command {
  std::vector<std::string> argv;         // argv[0] is looked up in the PATH of this process
  std::vector<std::string> environment;  // "K=V"; complete, nothing is inherited
  std::string working_directory;         // "" = the agent's
  std::string user;                      // "name" or "name:group"; "" = the agent's
  std::string input;                     // Given on stdin, then end of file; never blocks anybody
  Path output_path;                      // What stdout and stderr come to, see OutputCopier
  Path spare_path;                       // That it may be made of, see use_spare(); "" = none
  bool discard_stderr = false;           // stderr goes to /dev/null instead
  std::vector<std::string> mask_patterns{};  // Never written to the output file, see Masker
  bool has_values_file = false;              // See ValuesFile
  Duration shutdown_grace{0};                // Between SIGTERM and SIGKILL, see Interrupter
  std::string job_directory{};  // Replaces the agent's as the base of `working_directory`
  bool keeps_streams = false;   // Each stream also goes to its own file, see stream_path()
  std::string search_path{};    // Searched for argv[0] before the PATH of this process
};

struct ExitStatus {
  int code = 0;  // Valid when signal == 0.
  int signal = 0;
  bool core_dumped = false;
  bool success() const { return code == 0 && signal == 0; }
};
// Go's words: "", "exit status 3", "signal: killed", "signal: segmentation fault (core dumped)".
std::string describe(const ExitStatus& status);

// Why a process was told to stop from outside (interruption.h). The numbers are stored.
enum class Interruption : std::uint32_t { None, Shutdown, ServiceStop };
std::string describe(Interruption cause);

struct Exit {
  ExitStatus status;
  Instant at;
  Interruption interruption = Interruption::None;
};

class Child {
 public:
  // Stops watching and calls back no more; does not end the process. Once that has exited, it is
  // released.
  virtual ~Child() = default;
  virtual ProcessId id() const = 0;
  // Sends `signal` (0: only asks) to every process of the group, also when its leader is over; one
  // that was not released counts as a member. False when the group is gone; from then on always,
  // since its number may be given out again.
  virtual bool signal_group(int signal) = 0;
  // Its exit is written down, or of no use: nobody will ask for it after this program's end.
  virtual void release() = 0;
};

struct Callbacks {
  // Once: the process runs, or could not be started (texts of Go's os/exec, spec executors 1, e.g.
  // `exec: "nope": executable file not found in $PATH`, `fork/exec /x: permission denied`),
  // followed by the cause where those texts do not name it (start_failure.h).
  std::function<void(Result<std::unique_ptr<Child>>)> started;
  // Once after a successful start, as long as the Child lives. The Child may be destroyed from
  // inside.
  std::function<void(const Exit&)> exited;
};

// Lives on the loop's thread. Not bounded: who orders runs bounds them
// (runner/admission.h).
class Spawner {
 public:
  // `connection`: of Reaper::connect(). `lost`: the reaper is gone, and with it every exit status
  // to come; nothing more can be started. May be null.
  Spawner(net::Loop& loop, UniqueFd connection, std::function<void()> lost = nullptr);
  // No more callbacks. What was ordered may still be started, and what runs goes on: adopt() takes
  // it up.
  ~Spawner();
  // Gives a token for abort().
  std::uint64_t spawn(Command command, Callbacks callbacks);
  // For a start that hangs: `started` is called soon, with an error unless the process came first.
  void abort(std::uint64_t token);
  // For an adopted process: if its own reaper is too old to handle a shutdown, ours does that.
  void watch_for_shutdown(ProcessId id, const Path& output_path, Duration grace);

 private:
  struct Impl;
  std::shared_ptr<Impl> impl_;
};

// The absolute path of a program by the PATH of this process; a name with a slash is returned as it
// is.
Result<std::string> find_program(const std::string& name, const std::string& search_first = "");

// Takes up a process that an earlier Spawner has started. `ended` is called once, with nothing when
// how it ended was written down nowhere. Null when the process is gone: read_exit() may know more.
std::unique_ptr<Child> adopt(net::Loop& loop, ProcessId id, const Path& output_path,
                             std::function<void(std::optional<Exit>)> ended);

// What the reaper wrote down of a process whose Spawner was gone: how it ended, and before that,
// which one it is. Both block for a short read.
std::optional<Exit> read_exit(const Path& output_path);
std::optional<ProcessId> read_process(const Path& output_path);
Path exit_path(const Path& output_path);
// Known even if the exit is not, or if an older reaper has stored it.
Interruption read_interruption(const Path& output_path);
Path interruption_path(const Path& output_path);

// Whether a reaper may still copy something into the file.
bool has_writer(const Path& output_path);
// Whether a part is missing, since the disk did not take it.
bool has_gap(const Path& output_path);

// How long ago the process was started, by the machine's own clock.
Duration age_of(ProcessId id);

}  // namespace dkron::process
