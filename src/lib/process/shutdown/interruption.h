// Interrupter: the part of the reaper that knows which jobs a shutdown has interrupted.
//
// A job that handles SIGTERM can exit with status 0 although its work is incomplete, so the exit
// status alone cannot tell. The reaper learns of an interruption in two ways:
//
//  * The service manager signals all processes of the service or the host, and so the reaper too.
//    The same signal from anyone else, as in `pkill dkron`, has not reached the jobs and is
//    ignored.
//  * kShutdownSignal (stop_jobs.h) tells the reaper to end the jobs itself.
//
// The cause is stored in a file beside the job's output at once, because the reaper may be killed
// before the job exits. The reaper's main thread.
#pragma once

#include <csignal>
#include <map>
#include <vector>

#include "lib/process/process.h"
#include "lib/process/process_group.h"

namespace dkron::process {

inline constexpr int kShutdownSignal = SIGPWR;
// The most time that a job gets between SIGTERM and SIGKILL in a shutdown.
inline constexpr Duration kShutdownGraceLimit = seconds(60);

class Interrupter {
 public:
  struct Job {
    pid_t pid = 0;
    Path output_path{};
    Duration grace{0};
    Interruption interruption = Interruption::None;
  };

  // Blocks the signals, so it must be constructed before any other thread starts.
  Interrupter();

  int fd() const { return signals_.get(); }
  // What the signals since the last call mean.
  Interruption take_signals();
  void interrupt(Interruption cause, Job* job);

  // Kills the jobs whose grace has ended. False once no process of an interrupted job is left.
  bool continue_shutdown();
  // Makes the outputs and results of the interrupted jobs durable.
  void sync() const;

 private:
  struct Stopping {
    ProcessGroup group;
    Duration kill_at;  // Steady time.
    Path output_path;
  };

  UniqueFd signals_;
  std::vector<Stopping> stopping_;
  std::map<Path, UniqueFd> directories_;
};

}  // namespace dkron::process
