// plan(): what becomes of a job's due instants; the missed-run policy as a pure function.
//
// Each due instant gets exactly one outcome. A plan is a list of steps in the order of time; each
// step names the activation behind it, so that the plan may stop after any of them and be made anew
// from the state. Pure, thread-safe; costs at most a few thousand schedule searches.
#pragma once

#include <cstdint>
#include <vector>

#include "domain/model/jobs/job.h"
#include "lib/cron/following.h"
#include "lib/cron/schedule.h"
#include "lib/cron/time_range.h"

namespace dkron::scheduler {

// plan() gives all but Restored, Failover, Paused, UnknownTimeZone and NoNode.
enum class MissReason {
  OutsideWindow,
  Superseded,
  PolicySkip,
  Overload,
  Restored,
  Failover,
  Paused,
  UnknownTimeZone,
  NoNode
};

struct Step {
  bool is_launch = false;
  bool late = false;  // Launch: later than kOnTime.
  Instant first;      // Launch: the instant. Miss: the oldest of the range.
  Instant last;       // The newest of the range.
  std::uint32_t count = 1;
  bool count_is_minimum = false;
  MissReason reason = MissReason::Superseded;
  Instant next;  // The activation behind `last`; zero: none.
};

// Up to here a launch counts as being on time.
inline constexpr Duration kOnTime = seconds(5);
using cron::kCountLimit;

struct PlanInput {
  const cron::Schedule& schedule;
  model::MissedRuns missed;
  Instant due;  // The oldest instant without outcome, not later than now.
  Instant now;
  Instant expires_at;       // What is due behind it is nothing that a launch could make up for.
  bool overloaded = false;  // Instants were held back because too many runs wait.
};

// Only the last step may be a launch, also with policy `all`, so that a backlog is replayed at the
// caller's rate.
std::vector<Step> plan(const PlanInput& input);

// All instants from `first` up to and including `last` as one miss. Counting stops at kCountLimit.
Step missed_range(const cron::Schedule& schedule, Instant first, Instant last, MissReason reason);

using cron::following;
using cron::newest_due;

}  // namespace dkron::scheduler
