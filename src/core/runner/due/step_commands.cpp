#include "core/runner/due/step_commands.h"

#include "core/runner/planned_jobs.h"
#include "core/state/commands.h"
#include "domain/model/rows.h"

namespace dkron::runner {

using model::set_time;
using scheduler::Step;

namespace {

store::LedgerRow::Reason to_reason(scheduler::MissReason reason) {
  switch (reason) {
    case scheduler::MissReason::OutsideWindow: return store::LedgerRow::OUTSIDE_WINDOW;
    case scheduler::MissReason::Superseded: return store::LedgerRow::SUPERSEDED;
    case scheduler::MissReason::PolicySkip: return store::LedgerRow::POLICY_SKIP;
    case scheduler::MissReason::Overload: return store::LedgerRow::OVERLOAD;
    case scheduler::MissReason::Restored: return store::LedgerRow::RESTORED;
    case scheduler::MissReason::Failover: return store::LedgerRow::FAILOVER;
    case scheduler::MissReason::Paused: return store::LedgerRow::PAUSED;
    case scheduler::MissReason::UnknownTimeZone: return store::LedgerRow::UNKNOWN_TIMEZONE;
    case scheduler::MissReason::NoNode: return store::LedgerRow::NO_NODE;
  }
  return store::LedgerRow::NONE;
}

}  // namespace

raft::Command miss_command(const state::JobSummary& job, const Step& step, Instant now) {
  store::MissCommand command;
  command.set_uid(job.uid);
  command.set_schedule_revision(job.schedule_revision);
  set_time(command.mutable_first(), step.first);
  set_time(command.mutable_last(), step.last);
  command.set_count(step.count);
  command.set_count_is_minimum(step.count_is_minimum);
  command.set_reason(to_reason(step.reason));
  if (!step.next.is_zero()) set_time(command.mutable_next(), step.next);
  set_time(command.mutable_now(), now);
  return state::make_command(state::Kind::Miss, command);
}

store::LaunchCommand launch_command(const state::JobSummary& job, const Step& step, Instant now,
                                    std::int64_t group) {
  store::LaunchCommand command;
  command.set_uid(job.uid);
  command.set_schedule_revision(job.schedule_revision);
  set_time(command.mutable_instant(), step.first);
  if (!step.next.is_zero()) set_time(command.mutable_next(), step.next);
  command.set_group(group);
  command.set_late(step.late);
  set_time(command.mutable_now(), now);
  return command;
}

Result<std::optional<raft::Command>> renew_activation(const model::Job& job, const TimeZone& zone,
                                                      Instant now) {
  // corrected_next() continues after the last outcome, whereas this would skip the times until now.
  if (!job.next.is_zero() && job.next <= job.last_instant && job.last_instant <= now)
    return std::nullopt;
  auto schedule = model::parse_schedule(job, zone);
  if (!schedule) return std::nullopt;
  return set_next_command(job.uid, job.schedule_revision,
                          model::next_activation(job, *schedule, now), now, true);
}

}  // namespace dkron::runner
