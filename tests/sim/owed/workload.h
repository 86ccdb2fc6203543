// OwedWorkload: the processes of the jobs, and what they have really done.
//
// It judges the cluster from outside, and fails the simulation unless:
//   1. A process gets a time that is due, and the values that its ancestors wrote for that time.
//   2. No step starts for a time for which it is running or has succeeded, except for `finally`.
//   3. While a family is at rest, its list has exactly its undone `each` times, apart from those
//      that a backfill has yet to launch.
//   4. While the poller is at rest, it is listed after a failure, and not after a success.
//   5. A `latest` job whose latest time was skipped for a run that now hangs is listed.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "deadlines/night_cluster.h"
#include "owed/jobs.h"

namespace dkron::sim {

class OwedWorkload {
 public:
  // Saves the jobs.
  OwedWorkload(NightCluster& cluster, Random& random);

  const std::vector<JobFamily>& families() const { return families_; }
  void break_job(const std::string& name, Instant until) { broken_until_[name] = until; }
  void end_faults() { has_faults_ = false; }
  Instant first_time(const JobFamily& family) const { return lives_.at(family.root().name).first; }
  // For a backfill of the times before first_time().
  void expect_from(const JobFamily& family, Instant first);
  // Work may be waiting now, for something other than a process.
  void note_wait(const JobFamily& family) { active_at_[family.lane()] = cluster_.now(); }

  // What a user who looks at the node finds out.
  bool has_unreported_work(const JobFamily& family) const;
  bool is_working_normally(std::int64_t run) const;

  void check_list(const JobFamily& family);
  void check_all_done(Instant until) const;
  std::string summary() const;

 private:
  struct Life {
    Instant first;
    std::set<Instant> done{};
    Instant lost_ended_at{};
  };
  struct Running {
    const JobFamily* family = nullptr;
    std::string job;
    Instant time;
    bool is_normal = false;
    bool is_lost = false;
    Instant started_at{};
    bool is_plain = false;  // No run of its job waits for a slot or a retry.
  };

  NightCluster::Process start(const state::AttemptOpened& attempt);
  NightCluster::Process draw_process(const JobFamily& family, const model::Job& job);
  void check_start(const state::AttemptOpened& attempt, const Running& process) const;
  void add_values_above(const model::Job& job, const Running& process, model::Values* values) const;
  void end(const model::Execution& result);
  void check_skipped_time(const JobFamily& family) const;
  bool is_at_rest(const JobFamily& family) const;
  void expect(bool holds, const std::string& job, Instant time, const std::string& fault) const;

  NightCluster& cluster_;
  Random& random_;
  const std::vector<JobFamily> families_;
  std::map<std::string, const JobFamily*> family_of_;
  std::map<std::string, Life> lives_;         // By root.
  std::map<std::string, Instant> active_at_;  // By lane.
  std::map<std::string, Instant> broken_until_;
  std::map<std::int64_t, Running> running_;
  std::map<std::pair<std::string, Instant>, model::Values> successes_;
  bool has_faults_ = true;
  std::uint64_t failures_ = 0;
  std::uint64_t checks_ = 0;
};

}  // namespace dkron::sim
