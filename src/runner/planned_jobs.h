// Jobs with their parsed schedules, as the Launcher needs them.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "model/job.h"
#include "raft/node.h"
#include "state/changes.h"
#include "store/store.h"

namespace dkron::runner {

struct Planned {
  std::shared_ptr<const model::Job> job;
  cron::Schedule schedule;
  // This host lacks the job's time zone, so its times can only be recorded as missed.
  bool is_estimate = false;
};

// For worker threads. Leaves out jobs that were deleted, and logs those that it cannot read.
std::vector<Planned> load_planned(const store::Reader& reader,
                                  const std::vector<std::uint64_t>& uids, const TimeZone& zone);

// The activation that must replace the job's stored one, which is due; zero for none. Nullopt if
// the stored one is right.
std::optional<Instant> corrected_next(const state::JobSummary& summary, const Planned& planned);

raft::Command set_next_command(std::uint64_t uid, std::uint64_t schedule_revision, Instant next,
                               Instant now, bool clock_went_back = false);

}  // namespace dkron::runner
