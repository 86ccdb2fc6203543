// Jobs with their parsed schedules, as the Launcher needs them.
#pragma once

#include <boost/unordered/unordered_flat_map.hpp>
#include <boost/unordered/unordered_flat_set.hpp>
#include <cstdint>
#include <memory>
#include <optional>
#include <set>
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
  // Only for a job that CatchUp applies to or whose launch was deferred, and only until the
  // launcher has planned it once.
  std::shared_ptr<const state::StartFacts> facts{};
  Instant decided_until{};  // As in the job's state.
  // The edit whose shorter jitter has moved the job's next time far into the past; zero: none.
  Instant moved_at{};
};

using PlannedJobs = boost::unordered_flat_map<std::uint64_t, Planned>;  // By uid.

// Only jobs that are proposed together can take a concurrency key in the order of their times. So
// if one of `uids` was due by `overdue` and has to be read first, those with a key are read with
// it.
void evict_keyed_jobs(const std::vector<std::uint64_t>& uids, const state::JobIndex& index,
                      const boost::unordered_flat_set<std::uint64_t>& deferred, Instant overdue,
                      PlannedJobs* cache);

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
