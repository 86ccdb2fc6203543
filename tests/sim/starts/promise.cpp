#include "starts/promise.h"

#include "core/state/typed_rows.h"
#include "domain/model/rows.h"

namespace dkron::sim {

bool Promise::is_at_active_limit(const model::Job& job) const {
  if (job.max_active_runs == 0) return false;
  const auto row =
      must(state::read_message<store::JobState>(reader(), store::keys::state(job.uid)));
  return std::max(row.pipelines().active(), row.open_groups()) >= job.max_active_runs;
}

void Promise::broken(const model::Job& job, const std::string& what) const {
  fail_simulation(what + ": entry " + std::to_string(scene_.index) + ", job " +
                  model::to_definition(job).ShortDebugString());
}

std::string describe(const Trigger& trigger) {
  const std::string start = trigger.was_queued ? "the queued " : "the ";
  const std::string run = " run " + std::to_string(trigger.group);
  switch (trigger.cause) {
    case Trigger::Cause::Schedule: return start + "run for " + format_rfc3339(trigger.scheduled_at);
    case Trigger::Cause::Parent: return start + "dependent" + run;
    case Trigger::Cause::Resume: return start + "resumed" + run;
    case Trigger::Cause::Manual: return start + "manual" + run;
    case Trigger::Cause::Backfill: break;
  }
  return start + "backfill" + run;
}

Duration max_wait_for(const model::Need& need, const model::Job& job) {
  if (need.max_wait > Duration(0)) return need.max_wait;
  return job.max_wait > Duration(0) ? job.max_wait : hours(1);
}

bool has_hold_at(const model::Job& job, Instant time) {
  return !job.held_since.is_zero() && (job.held_until.is_zero() || time < job.held_until);
}

}  // namespace dkron::sim
