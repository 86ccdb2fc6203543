#include "starts/promise.h"

#include "domain/model/rows.h"

namespace dkron::sim {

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

bool has_hold_at(const model::Job& job, Instant time) {
  return !job.held_since.is_zero() && (job.held_until.is_zero() || time < job.held_until);
}

}  // namespace dkron::sim
