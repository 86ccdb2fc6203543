#include "core/runner/due/canceled_backlog.h"

#include <algorithm>
#include <utility>

#include "core/runner/catch_up.h"
#include "core/state/cluster/scheduler_pause.h"
#include "core/state/views.h"
#include "domain/model/rows.h"
#include "lib/base/try.h"

namespace dkron::runner {

Result<std::optional<store::MissCommand>> plan_backlog_cancellation(const store::Reader& reader,
                                                                    std::uint64_t uid,
                                                                    const TimeZone& server_zone,
                                                                    Instant now) {
  DK_ASSIGN(const auto pauses, state::read_scheduler(reader));
  if (pauses.has_pause()) return std::nullopt;
  DK_ASSIGN(const auto job, state::find_job(reader, uid));
  if (!job || job->next.is_zero() || job->next > now) return std::nullopt;
  const bool may_await_node = job->node_window() > Duration(0) && now - job->next > seconds(1);
  if (!may_await_node && !CatchUp::applies_to(*job)) return std::nullopt;
  // The launcher is about to record these, and some of them may have run.
  DK_ASSIGN(const auto restore, state::read_restore(reader));
  const Instant decided =
      std::max({job->last_instant, model::get_time(restore.decided_until()),
                state::takeover_limit(pauses, now), state::skip_limit(pauses, now)});
  const auto schedule = model::parse_schedule(*job, server_zone);
  if (job->next <= decided || !schedule) return std::nullopt;
  const scheduler::Step times = scheduler::missed_range(
      *schedule, job->next, scheduler::newest_due(*schedule, job->next, now), {});
  store::MissCommand command;
  command.set_uid(uid);
  command.set_schedule_revision(job->schedule_revision);
  model::set_time(command.mutable_first(), times.first);
  model::set_time(command.mutable_last(), times.last);
  command.set_count(times.count);
  command.set_count_is_minimum(times.count_is_minimum);
  command.set_reason(store::LedgerRow::DEQUEUED);
  if (!times.next.is_zero()) model::set_time(command.mutable_next(), times.next);
  model::set_time(command.mutable_now(), now);
  return std::optional(std::move(command));
}

}  // namespace dkron::runner
