// Jobs with their parsed schedules, as the Launcher needs them.
#pragma once

#include <boost/unordered/unordered_flat_map.hpp>
#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/needs/needs.h"
#include "core/runner/services.h"
#include "core/state/changes.h"
#include "core/state/start/facts.h"
#include "domain/model/jobs/job.h"
#include "storage/raft/node.h"
#include "storage/store/store.h"

namespace dkron::runner {

struct Planned {
  std::shared_ptr<const model::Job> job;
  cron::Schedule schedule;
  needs::Needs needs;  // Of a run that is on time.
  // This host lacks the job's time zone, so its times can only be recorded as missed.
  bool is_estimate = false;
  // Only for a job that CatchUp applies to, whose launch was deferred or that was read with its
  // key, and only until the launcher has planned it once.
  std::shared_ptr<const state::StartFacts> facts{};
  Instant decided_until{};  // As in the job's state.
  // The edit whose shorter jitter has moved the job's next time far into the past; zero: none.
  Instant moved_at{};
  Instant doubtful_until{};  // See state::find_doubt_end(). Zero for a job that is on time.
};

using PlannedJobs = boost::unordered_flat_map<std::uint64_t, Planned>;  // By uid.

// The jobs that share a concurrency key.
struct KeyJobs {
  std::vector<Planned> due;  // With facts.
  std::vector<std::uint64_t> not_due;
  // The job and the time of each late run in progress. Empty unless a queued run has its turn.
  std::vector<std::pair<std::uint64_t, Instant>> late_runs;
};

inline bool is_due(const state::JobSummary& job, Instant now) {
  return !job.next.is_zero() && job.next <= now;
}

// For worker threads.
class PlanReader {
 public:
  explicit PlanReader(const Services& services)
      : reader_(services.store.reader()),
        definitions_(services.definitions),
        zone_(services.server_zone),
        now_(services.clock.wall()) {}

  // The jobs lack the fields of their state. Leaves out those that were deleted, and logs those
  // that it cannot read.
  std::vector<Planned> read(const std::vector<state::JobSummary>& jobs) const;
  // For jobs that are due: the facts are outdated soon.
  std::vector<Planned> read_with_facts(const std::vector<state::JobSummary>& jobs,
                                       const std::set<std::uint64_t>& deferred) const;
  Result<KeyJobs> read_key(const std::string& key, const state::JobIndex& index) const;

 private:
  Result<std::shared_ptr<const model::Job>> find_job(const state::JobSummary& summary) const;
  Result<Instant> find_moving_edit(const model::Job& job, const cron::Schedule& schedule,
                                   Instant next) const;

  const store::Reader& reader_;
  state::DefinitionCache* definitions_;
  TimeZone zone_;
  Instant now_;
};

// The activation that must replace the job's stored one, which is due; zero for none. Nullopt if
// the stored one is right.
std::optional<Instant> corrected_next(const state::JobSummary& summary, const Planned& planned);

// The activation of a cron expression that a `stored` time stands for after the UTC offset has
// changed. It is after `last_instant`; zero if there is none.
Instant nearest_activation(const cron::Schedule& schedule, Instant stored, Instant last_instant);

raft::Command set_next_command(std::uint64_t uid, std::uint64_t schedule_revision, Instant next,
                               Instant now, bool clock_went_back = false);

}  // namespace dkron::runner
