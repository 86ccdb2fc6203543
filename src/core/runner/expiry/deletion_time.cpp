#include "core/runner/expiry/deletion_time.h"

#include <algorithm>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/runner/expiry/interruptions.h"
#include "core/state/backfill/backfill_rows.h"
#include "core/state/deadlines/deadline_rows.h"
#include "core/state/definitions/job_facts.h"
#include "core/state/definitions/job_rows.h"
#include "core/state/features.h"
#include "core/state/typed_rows.h"
#include "core/state/views.h"
#include "domain/model/rows.h"

namespace dkron::runner {
namespace {

// Nullopt while the job can still run by itself.
using IdleSince = std::optional<Instant>;

// The end of the job's own schedule. Calendars are ignored, because they can be extended.
IdleSince end_of_schedule(model::Job job, const store::JobDefinition& definition,
                          const TimeZone& zone, Instant now) {
  const Instant changed_at = model::get_time(definition.changed_at());
  if (job.is_child()) return changed_at;
  const auto schedule = model::parse_schedule(job, zone);
  if (!schedule) return std::nullopt;
  const bool was_never_run = job.status.empty() && job.last_error.is_zero();
  const bool awaits_run = schedule->kind() == cron::Schedule::Kind::Manually && was_never_run;
  const bool has_calendars = !job.only_on.empty() || !job.not_on.empty();
  const bool is_stopped =
      std::exchange(job.disabled, false) && !model::next_activation(job, *schedule, now).is_zero();
  if (job.next.is_zero() && !awaits_run && !has_calendars && !is_stopped) return changed_at;
  if (job.expires_at.is_zero() || (!job.next.is_zero() && job.next <= job.expires_at))
    return std::nullopt;
  return std::max(changed_at, job.expires_at);
}

// A time that is missed in an outage gets its outcome much later, and so does one that waits for a
// slot. Those after expires_at go on getting outcomes, which do not count.
Result<Instant> find_last_outcome_time(const store::Reader& reader, const model::Job& job) {
  Instant last;
  for (const Instant time : {job.last_instant, job.last_missed}) {
    if (time.is_zero()) continue;
    DK_ASSIGN(const auto outcome, state::find_outcome(reader, job.uid, time));
    if (outcome &&
        (job.expires_at.is_zero() || model::get_time(outcome->first()) <= job.expires_at)) {
      last = std::max(
          last, model::get_time(outcome->recorded_at()) + Duration(outcome->wait().length_ns()));
    }
  }
  return last;
}

// Whether the job has succeeded, with no failed, skipped or missed time after that.
Result<bool> is_work_done(const store::Reader& reader, const model::Job& job) {
  if (job.last_success.is_zero() || job.last_success < job.last_error) return false;
  if (job.last_success < job.last_missed) return false;
  DK_ASSIGN(const auto outcome, state::find_outcome(reader, job.uid, job.last_instant));
  return !outcome || outcome->group() != 0 || outcome->reason() == store::LedgerRow::EXPIRED ||
         model::get_time(outcome->recorded_at()) < job.last_success;
}

// Work that is owed, or that has yet to start.
Result<bool> has_work_left(const store::Reader& reader, const store::JobState& job,
                           const std::optional<store::Backfill>& backfill) {
  if (job.is_queued() || job.waiting_times() > 0 ||
      (backfill && backfill->status() == store::Backfill::RUNNING))
    return true;
  if (job.has_owed()) {
    DK_ASSIGN(const auto cluster, state::read_cluster(reader));
    if (state::cluster_version_of(cluster) >= state::kSafeDefaultsVersion) return true;
  }
  return state::has_rows(reader, store::keys::follow_up(job.uid(), INT64_MIN),
                         store::keys::follow_up(job.uid(), INT64_MAX));
}

Result<Instant> find_end_of_spent_job(const store::Reader& reader, const store::JobState& job,
                                      Instant now) {
  constexpr Duration kRecheckAfter = minutes(1);  // The end of a backfill need not change the job.
  if (job.open_groups() > 0 || job.has_owed()) return Instant();
  DK_ASSIGN(const auto backfill, state::find_backfill(reader, job.uid()));
  DK_ASSIGN(const bool has_work, has_work_left(reader, job, backfill));
  return has_work ? now + kRecheckAfter : now;
}

Result<IdleSince> find_idle_since(const store::Reader& reader, const model::Job& job,
                                  const TimeZone& zone, Instant now) {
  namespace keys = store::keys;
  const bool is_held_by_user =
      !job.held_since.is_zero() || (job.disabled && job.disabled_reason.empty());
  if (is_held_by_user || job.open_groups > 0) return std::nullopt;
  DK_ASSIGN(const auto definition,
            state::read_message<store::JobDefinition>(reader, keys::definition(job.name)));
  const IdleSince end = end_of_schedule(job, definition, zone, now);
  if (!end) return std::nullopt;

  DK_ASSIGN(const auto row, state::read_message<store::JobState>(reader, keys::state(job.uid)));
  DK_ASSIGN(const auto backfill, state::find_backfill(reader, job.uid));
  DK_ASSIGN(const bool has_work, has_work_left(reader, row, backfill));
  if (has_work) return std::nullopt;

  Instant last =
      std::max({*end, job.last_success, job.last_error, model::get_time(row.released_at())});
  if (backfill) last = std::max(last, model::get_time(backfill->finished_at()));
  DK_ASSIGN(const Instant outcome, find_last_outcome_time(reader, job));
  return std::max(last, outcome);
}

// A child job can run for as long as one of its ancestors can.
Result<IdleSince> find_family_idle_since(const store::Reader& reader, const model::Job& job,
                                         const TimeZone& zone, Instant now) {
  DK_ASSIGN(IdleSince since, find_idle_since(reader, job, zone, now));
  std::set<std::string> seen;
  for (std::vector<std::string> open = job.all_parents(); since && !open.empty();) {
    const auto [name, is_new] = seen.insert(open.back());
    open.pop_back();
    if (!is_new) continue;
    DK_ASSIGN(const auto ancestor, state::find_job(reader, *name));
    if (!ancestor) continue;
    DK_ASSIGN(const IdleSince other, find_idle_since(reader, *ancestor, zone, now));
    since = other ? std::max(since, other) : std::nullopt;
    for (std::string& parent : ancestor->all_parents()) open.push_back(std::move(parent));
  }
  return since;
}

}  // namespace

Result<Instant> find_deletion_time(const store::Reader& reader, std::uint64_t uid,
                                   const TimeZone& server_zone, Instant leading_since,
                                   Instant now) {
  DK_ASSIGN(const auto rows, state::find_job_rows(reader, uid));
  if (!rows || !rows->state.dependent_jobs().empty() || !rows->state.needed_by().empty())
    return Instant();
  if (state::is_spent(rows->definition, rows->state))
    return find_end_of_spent_job(reader, rows->state, now);
  DK_ASSIGN(const auto job, state::find_job(reader, uid));
  if (!job || job->delete_after <= Duration(0)) return Instant();
  const bool is_scheduled = !job->next.is_zero() && job->next <= job->expires_at;
  if (is_scheduled || (job->disabled && job->disabled_reason.empty())) return Instant();
  DK_ASSIGN(const IdleSince since, find_family_idle_since(reader, *job, server_zone, now));
  // A job that is not idle now cannot be due any sooner.
  if (!since) return now + job->delete_after;
  if (!job->finish_by.empty()) {  // Its deadline would pass without a report.
    DK_ASSIGN(const auto deadlines, state::find_deadlines(reader, uid));
    if (deadlines && !deadlines->open().empty()) return now + job->delete_after;
  }
  DK_ASSIGN(const bool is_done, is_work_done(reader, *job));
  if (is_done) return *since + job->delete_after;
  DK_ASSIGN(const auto period, restart_after_interruptions(reader, {*since, job->delete_after},
                                                           job->pool, leading_since, now));
  return period.end();
}

}  // namespace dkron::runner
