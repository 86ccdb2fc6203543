// OutsideWork: the part of the reaper that follows work outside the service's cgroup.
//
// A shutdown drains the node before it signals the jobs in its cgroup. Work in another cgroup, as
// under `sudo -i` or `systemd-run`, gets no such delay: systemd ends it at once, and the job may
// then exit with status 0 before dkron has been told anything.
//
// So the processes of each job are sampled. A job has outside work while one of them is in another
// cgroup, or is a client such as `systemd-run` or `docker`. Whenever that work ends, systemd is
// asked whether the host is shutting down. If it is, the job has been interrupted. On a host
// without systemd, this class does nothing. The reaper's main thread, which it never makes wait.
#pragma once

#include <sys/types.h>

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "lib/base/time.h"
#include "lib/process/shutdown/shutdown_query.h"

namespace dkron::process {

class OutsideWork {
 public:
  enum class Verdict { Pending, Unaffected, Interrupted };

  OutsideWork();

  void add(std::uint64_t token, pid_t pid);
  void remove(std::uint64_t token);
  // For a job whose process has exited but is not collected. After Pending, poll() returns its
  // token once it is worth calling this again.
  Verdict judge_exit(std::uint64_t token);

  // Does what is due. Call it after every event, and at the latest after timeout_ms().
  std::vector<std::uint64_t> poll();
  int timeout_ms() const;  // -1 if nothing will become due.

 private:
  struct Job {
    pid_t pid = 0;
    bool is_outside = false;  // At the last sample.
    bool has_exited = false;
  };

  void sample_next_jobs();
  // Adds the number of threads that it has read to `cost`.
  bool has_outside_process(pid_t leader, std::size_t* cost) const;
  bool is_outside(pid_t pid) const;

  std::string hierarchy_;   // How systemd's line in /proc/PID/cgroup begins. Empty without systemd.
  std::string own_cgroup_;  // The rest of that line, for this process.
  std::map<std::uint64_t, Job> jobs_;
  std::uint64_t last_sampled_ = 0;
  Duration next_sample_at_{0};  // Steady time.
  // Jobs whose outside work has ended. A query counts only for work that ended before it started.
  std::set<std::uint64_t> unasked_;
  std::set<std::uint64_t> asked_;
  std::optional<ShutdownQuery> query_;
  bool is_host_stopping_ = false;  // If so, the two sets keep their jobs.
};

}  // namespace dkron::process
