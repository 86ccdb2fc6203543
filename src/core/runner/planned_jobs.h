// Jobs with their parsed schedules, as the Launcher needs them.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <vector>

#include "core/state/changes.h"
#include "core/state/start/facts.h"
#include "domain/model/jobs/job.h"
#include "storage/raft/node.h"
#include "storage/store/store.h"

namespace dkron::runner {

struct Planned {
  std::shared_ptr<const model::Job> job;
  cron::Schedule schedule;
  // This host lacks the job's time zone, so its times can only be recorded as missed.
  bool is_estimate = false;
  // Only for a job that CatchUp applies to or whose launch was deferred, and only until the
  // launcher has planned it once.
  std::shared_ptr<const state::StartFacts> facts{};
};

// For worker threads. It reads no job state, and so sets only `next` of those fields. Leaves out
// jobs that were deleted, and logs those that it cannot read.
std::vector<Planned> load_planned(const store::Reader& reader,
                                  const std::vector<state::JobSummary>& jobs, const TimeZone& zone,
                                  const std::set<std::uint64_t>& deferred);

// The activation that must replace the job's stored one, which is due; zero for none. Nullopt if
// the stored one is right.
std::optional<Instant> corrected_next(const state::JobSummary& summary, const Planned& planned);

// The activation of a cron expression that a `stored` time stands for after the UTC offset has
// changed. It is after `last_instant`; zero if there is none.
Instant nearest_activation(const cron::Schedule& schedule, Instant stored, Instant last_instant);

raft::Command set_next_command(std::uint64_t uid, std::uint64_t schedule_revision, Instant next,
                               Instant now, bool clock_went_back = false);

}  // namespace dkron::runner
