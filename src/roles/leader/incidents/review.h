// IncidentReview: one leader's knowledge of the present problems, and the commands that follow from
// it. It reads the disk: one worker thread at a time.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "coordination/cluster/health/finding.h"
#include "extensions/notify/router.h"
#include "roles/leader/incidents/planner.h"
#include "storage/raft/node.h"

namespace dkron::leader {

class IncidentReview {
 public:
  // Nothing is decided this early in a term, because results and outages are still being recorded.
  static constexpr Duration kSettlingTime = seconds(8);
  // By then, the other servers have ended their tries and reported them.
  static constexpr Duration kOutageSettlingTime = seconds(20);
  // The last message of an incident is tried again this long after it was given up.
  static constexpr Duration kRetryGap = minutes(15);

  struct Request {
    Duration now{0};  // Steady time.
    Instant wall;
    Duration leading_for{0};
    notify::RouterPtr router;
    cluster::Findings findings{};  // As the leader sees them now.
    std::vector<DeletedMiss> deleted_misses{};
    std::vector<std::uint64_t> changed_jobs{};
    bool knows_all_jobs = false;  // With those.
  };
  struct Outcome {
    std::vector<raft::Command> commands{};
    bool has_incidents = false;
    bool knows_outages = false;    // Every one that has ended has its incidents.
    bool has_new_outages = false;  // They may explain work that is owed, so read its jobs again.
  };

  explicit IncidentReview(const JobProblems& jobs) : jobs_(jobs) {}

  Result<Outcome> run(const store::Reader& reader, const Request& request);

 private:
  Result<void> update_jobs(const store::Reader& reader, const Request& request);

  const JobProblems& jobs_;
  std::map<std::uint64_t, Problems> by_job_;
  std::string outages_;  // Their row, as it was when the jobs were read.
  Duration next_retry_at_{0};
  IncidentPlanner planner_;
};

}  // namespace dkron::leader
