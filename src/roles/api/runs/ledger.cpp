// The launch ledger: every due instant of a job with its outcome, and "why did it (not) run?".
//
// Dkron differs: the original keeps no trace of an activation that did not run.
#include <algorithm>
#include <chrono>

#include "core/scheduler/plan.h"
#include "core/state/changes.h"
#include "core/state/cluster/scheduler_pause.h"
#include "core/state/history/run_index.h"
#include "core/state/owed/owed_rows.h"
#include "core/state/reasons.h"
#include "core/state/start/need_status.h"
#include "core/state/start/rivals.h"
#include "core/state/views.h"
#include "domain/model/jobs/next_runs.h"
#include "domain/model/rows.h"
#include "lib/base/error_detail.h"
#include "lib/base/text/json_writer.h"
#include "lib/base/try.h"
#include "roles/api/attention/outage_log.h"
#include "roles/api/attention/run_causes.h"
#include "roles/api/paging.h"
#include "roles/api/pools/explain_wait.h"
#include "roles/api/runs/explain_child.h"
#include "roles/api/runs/explain_entry.h"
#include "roles/api/runs/explain_start.h"
#include "roles/api/runs/ledger_entries.h"
#include "roles/api/runs/routes.h"

namespace dkron::api {
namespace {

using store::LedgerRow;

constexpr std::uint64_t kLedgerPageLength = 100;  // Without `_end`.
constexpr Duration kLongestOutage = hours(24);
// A client that asks about the present has its own clock.
constexpr Duration kClientClockMargin = seconds(5);

// The run was launched, but no attempt is known to have started, and one was lost.
bool is_lost(const LedgerEntry& entry) {
  return entry.row.no_start().lost_attempts() > 0;
}

bool has_never_started(const LedgerEntry& entry) {
  return entry.row.has_no_start() && !is_lost(entry) && !is_uncertain(entry);
}

std::string_view outcome_name(const LedgerEntry& entry) {
  if (entry.is_backfill) return "backfilled";
  if (entry.awaits_first_slot() || state::is_awaiting_needs(entry.row)) return "waiting";
  if (entry.is_pending) return entry.row.reason() == LedgerRow::PAUSED ? "pending" : "waiting";
  // With the reason "restored", programs written for earlier releases expect "missed".
  if (is_uncertain(entry) && entry.row.reason() == LedgerRow::FAILOVER) return "unknown";
  switch (entry.row.outcome()) {
    case LedgerRow::LAUNCHED: return "launched";
    case LedgerRow::LATE: return "late";
    case LedgerRow::SKIPPED: return "skipped";
    case LedgerRow::MISSED: return "missed";
    default: return "unknown";
  }
}

void append_group(JsonWriter& json, std::string_view name, std::int64_t group) {
  json.field(name, group == 0 ? std::nullopt : std::optional(std::to_string(group)));
}

void append_wait(JsonWriter& json, const LedgerEntry& entry) {
  const LedgerRow::Wait& past = entry.row.wait();
  if (!entry.waiting && (!past.is_over() || entry.row.count() > 1)) return;
  json.key("wait").begin_object().field("pool", entry.waiting ? entry.waiting->pool : past.pool());
  json.field("reason", state::reason_name(entry.waiting ? entry.waiting->reason : past.reason()));
  if (entry.waiting) {
    json.field("since", entry.waiting->since);
  } else {
    json.field("seconds", RawJson{std::to_string(to_seconds(Duration(past.length_ns())))});
  }
  json.end();
}

// The stored status is current only when the wait has ended without a run.
void append_need(JsonWriter& json, const LedgerRow& row) {
  if (row.reason() != LedgerRow::AWAITING_NEEDS && row.reason() != LedgerRow::NEEDS_UNMET) return;
  const store::NeedStatus& status = row.need();
  json.key("need").begin_object().field("job", status.need().job());
  if (row.reason() == LedgerRow::NEEDS_UNMET) {
    json.field("state", state::need_state_name(status.state()));
    if (status.has_time()) json.field("scheduled_at", model::get_time(status.time()));
  }
  json.end();
}

// Null unless an outage kept the entry's times from `first` to `last` from starting promptly.
const PastOutage* outage_of(const LedgerEntry& entry, const OutageLog& outages, Instant first,
                            Instant last) {
  const bool is_on_time = entry.has_run() && entry.row.outcome() == LedgerRow::LAUNCHED;
  return is_on_time ? nullptr : outages.blame(first, last, entry.row.reason());
}

void append_row(JsonWriter& json, const LedgerEntry& entry, const OutageLog& outages) {
  const LedgerRow& row = entry.row;
  json.begin_object().field("scheduled_at", model::get_time(row.first()));
  json.field("until", model::get_time(row.last()));
  json.field("count", row.count());
  if (row.count_is_minimum()) json.field("count_is_minimum", true);
  json.field("outcome", outcome_name(entry));
  json.field("reason", state::reason_name(row.reason()));
  if (is_uncertain(entry) || is_lost(entry)) {
    json.field("may_have_run", true);
    if (!entry.dismissed_by.empty()) json.field("dismissed_by", entry.dismissed_by);
  }
  if (has_never_started(entry)) json.field("never_started", true);
  if (outcome_name(entry) == "late")
    json.field("late_seconds", RawJson{std::to_string(to_seconds(lateness_of(row)))});
  append_group(json, "group", row.group());
  append_group(json, "blocked_by", row.blocked_by());
  if (!row.blocked_by_job().empty()) json.field("blocked_by_job", row.blocked_by_job());
  append_wait(json, entry);
  append_need(json, row);
  if (const PastOutage* outage =
          outage_of(entry, outages, model::get_time(row.first()), model::get_time(row.last())))
    json.field("outage", RawJson{outage->to_json()});
  if (entry.http_error != 0) json.field("http_error", entry.http_error);
  if (!entry.result.empty()) {
    json.field("result", entry.result);
  } else if (entry.has_run()) {
    json.field("result", nullptr);
  }
  json.end();
}

// Whether the job's schedule, as it is now, has an activation at `at`.
bool is_activation(Instant at, const model::Job& job) {
  const auto schedule = model::parse_or_estimate_schedule(job, TimeZone::local());
  if (!schedule) return false;
  switch (schedule->kind()) {
    case cron::Schedule::Kind::Fields: return schedule->next_after(at - nanoseconds(1)) == at;
    case cron::Schedule::Kind::Every: {
      const Instant known = job.last_instant.is_zero() ? job.next : job.last_instant;
      return !known.is_zero() && (at - known) % schedule->interval() == Duration(0);
    }
    case cron::Schedule::Kind::At:
    case cron::Schedule::Kind::After: return schedule->instant() == at;
    case cron::Schedule::Kind::Manually: return false;
  }
  return false;
}

std::string explain_unrecorded(Instant at, const model::Job& job, Instant now) {
  const std::string when = format_rfc3339(at);
  if (at > now) {
    return when + " is in the future; " +
           (job.next.is_zero()
                ? "the job has no next scheduled time."
                : "the job's next scheduled time is " + format_rfc3339(job.next) + ".");
  }
  if (job.schedule == "@manually") return "The job runs only when it is started manually.";
  if (!is_activation(at, job)) {
    const Instant only = model::time_of_timer(job, TimeZone::local());
    return "The job's current schedule does not include " + when + "." +
           (only.is_zero() ? "" : " Its only time is " + format_rfc3339(only) + ".");
  }
  if (!job.last_instant.is_zero() && at <= job.last_instant) {
    return "The ledger has no row for " + when +
           ": the job was disabled then, or did not have this schedule yet, or the row has been "
           "removed.";
  }
  if (job.disabled) return "It did not run because the job is disabled.";
  if (at < job.starts_at) return "It did not run because that time is before the job's starts_at.";
  if (!job.next.is_zero() && job.next <= at)
    return "It is due, but the leader has not recorded an outcome yet.";
  return "Nothing is recorded for " + when +
         ": the job was disabled then, or did not have this schedule.";
}

std::string explain_no_start(const LedgerEntry& entry) {
  if (is_lost(entry))
    return " That run was lost, so it may have run. `dkron catch-up --include-may-have-run` runs "
           "it again.";
  if (!has_never_started(entry)) return {};
  return entry.row.group() != 0 ? " That run never started. `dkron catch-up` runs it."
                                : " An earlier run for this time was lost before it started.";
}

// The state does not know how long before a recovery its survivor had stopped receiving changes.
std::string recovery_caveat(const LedgerEntry& entry, Instant at,
                            const store::Recoveries& recoveries) {
  if (entry.is_pending || entry.row.outcome() != LedgerRow::MISSED || is_uncertain(entry))
    return {};
  for (const store::Recovery& recovery : recoveries.list()) {
    const Instant recovered_at = model::get_time(recovery.at());
    if (recovered_at < at || recovered_at - at > kLongestOutage) continue;
    return " However, the cluster was recovered from an outage at " +
           format_rfc3339(recovered_at.floor_seconds()) +
           ", and a server that was lost may have run it without leaving a record.";
  }
  return {};
}

// A range says nothing of the times between its instants.
bool is_instant_of(const LedgerRow& row, Instant at, const model::Job& job) {
  return at == model::get_time(row.first()) || at == model::get_time(row.last()) ||
         is_activation(at, job);
}

constexpr std::string_view kTurnText =
    "Its turn in the queue has come. It is waiting to be launched, which requires a matching node.";

// Whether the time was queued behind a run that has finished since.
Result<bool> is_awaiting_launch(const store::Reader& reader, const model::Job& job,
                                const LedgerRow& row, Instant at) {
  if (row.reason() != LedgerRow::QUEUED || row.blocked_by() == 0) return false;
  DK_ASSIGN(const auto turns, state::read_turns(reader, job.uid));
  return std::ranges::any_of(turns, [at](const store::FollowUp& turn) {
    return turn.has_queued_instant() && model::get_time(turn.queued_instant()) == at;
  });
}

// The failed execution that was recorded for a time without a target names what excluded each node.
Result<std::string> no_target_cause(const store::Reader& reader, const model::Job& job,
                                    const LedgerRow& row, Instant at) {
  if (row.reason() != LedgerRow::NO_TARGET) return std::string();
  DK_ASSIGN(auto executions, state::list_executions(reader, job, UINT32_MAX));
  for (model::Execution& execution : executions) {
    if (execution.scheduled_at != at || !execution.node_name.empty()) continue;
    DK_TRY(state::read_output(reader, job.uid, &execution));
    const std::size_t start = execution.output.find('(');
    if (start == std::string::npos) break;
    return " At that time: " +
           execution.output.substr(start + 1, execution.output.size() - start - 2) + ".";
  }
  return std::string();
}

// Among the past times of the ledger and of the current schedule; zero if there is none.
Result<Instant> find_nearest_time(const store::Reader& reader, const model::Job& job, Instant at,
                                  Instant now) {
  const auto schedule = model::parse_or_estimate_schedule(job, TimeZone::local());
  at = std::min(std::max(at, Instant::from_unix(0)), now);
  Instant nearest;
  const auto consider = [&](Instant time) {
    if (time.is_zero() || time > now) return;
    if (nearest.is_zero() || std::chrono::abs(time - at) < std::chrono::abs(nearest - at))
      nearest = time;
  };
  const auto consider_range = [&](Instant first, Instant last) {
    consider(first);
    if (!schedule || first.is_zero() || at < first || at > last) return;
    const Instant before = scheduler::newest_due(*schedule, first, at);
    consider(before);
    consider(scheduler::following(*schedule, before));
  };
  DK_ASSIGN(const auto entries, list_ledger_entries(reader, job, now));
  for (const LedgerEntry& entry : entries) {
    consider(model::get_time(entry.row.last()));
    consider_range(model::get_time(entry.row.first()), model::get_time(entry.row.last()));
  }
  if (schedule && schedule->kind() == cron::Schedule::Kind::Fields)
    consider_range(schedule->next_after(at - hours(24 * 366)), now);
  return nearest;
}

Result<std::string> explanation_json(const JobBackend& jobs, const store::Reader& reader,
                                     const auth::Principal& caller, const model::Job& job,
                                     Instant at, Instant now) {
  DK_ASSIGN(auto found, find_ledger_entry(reader, job, at, now));
  DK_ASSIGN(const auto scheduler, state::read_scheduler(reader));
  std::optional<LedgerEntry>& entry = found;
  if (entry && !is_instant_of(entry->row, at, job)) entry.reset();
  DK_ASSIGN(const auto backfilled, find_backfill_entry(reader, job, at));
  DK_ASSIGN(const auto outages, OutageLog::read(reader, now));
  Result<std::string> text;
  ChildExplanation child;
  if (entry) {
    hide_blocker(caller, &entry->row);
    DK_ASSIGN(const auto recoveries, state::read_recoveries(reader));
    DK_ASSIGN(const auto cause, no_target_cause(reader, job, entry->row, at));
    DK_ASSIGN(const bool has_turn, is_awaiting_launch(reader, job, entry->row, at));
    std::optional<std::string> advice;
    if (!backfilled || has_never_started(*backfilled)) {
      DK_ASSIGN(advice, read_skip_advice(reader, job, entry->row, at));
    }
    text = (has_turn && !scheduler.has_pause()
                ? std::string(kTurnText)
                : explain_entry(*entry, job, at, scheduler, advice)) +
           cause + explain_past_wait(entry->row) + (backfilled ? "" : explain_no_start(*entry));
    const PastOutage* outage = outage_of(*entry, outages, at, at);
    if (outage != nullptr) *text += " It was due in " + outage->text() + ".";
    if (outage == nullptr || outage->has_recovery) *text += recovery_caveat(*entry, at, recoveries);
    if (entry->waiting && !entry->awaits_first_slot())
      *text += " Its next attempt " + explain_waiting(*entry->waiting);
    if (job.is_child() && !entry->has_run()) {
      DK_ASSIGN(const auto resumed, explain_resumed_step(reader, caller, job.name, entry->row));
      *text += resumed;
    }
  } else if (job.is_child() && at <= now + kClientClockMargin) {
    DK_ASSIGN(child, explain_child(reader, caller, job, std::min(at, now), now));
    text = child.text;
  } else {
    DK_ASSIGN(const auto owed, state::find_owed_time(reader, job.uid, state::index_time(at)));
    text = owed && owed->reason() == LedgerRow::NEEDS_UNMET
               ? "A backfill skipped it, because the jobs that it needs had not succeeded."
               : explain_unrecorded(at, job, now);
  }
  if (!text) return text;
  const bool is_queued = entry && !entry->has_run() && entry->row.reason() == LedgerRow::QUEUED;
  const bool is_undecided = entry ? entry->is_pending : at > now && is_activation(at, job);
  if (!job.needs.empty() && (is_undecided || (entry && state::is_awaiting_needs(entry->row)))) {
    DK_ASSIGN(const auto needs, explain_needs(reader, caller, job, at, now));
    *text += needs;
  }
  if (is_queued || is_undecided) {
    const auto kind = is_queued ? state::RunKind::Queued : state::RunKind::Scheduled;
    DK_ASSIGN(const auto prediction, explain_coming_skip(reader, job.uid, kind, at, now));
    *text += prediction;
    for (const std::string& unmet : jobs.unmet_needs(job, {})) *text += " Note: " + unmet + ".";
  }
  if (backfilled) {
    const std::string original = *text;
    *text = "A backfill launched it as run " + std::to_string(backfilled->row.group()) + ".";
    if (has_never_started(*backfilled)) *text += " That run never started.";
    if (is_lost(*backfilled)) *text += " That run was lost, so it may have run.";
    if (backfilled->waiting) *text += " That run " + explain_waiting(*backfilled->waiting);
    // Clients show the result of the response's row, which is the original one, after the text.
    if (entry && !backfilled->waiting && !backfilled->result.empty())
      *text += " Result: " + backfilled->result + ".";
    if (entry) *text += " Originally: " + original;
    if (!entry) entry = backfilled;
  }
  DK_ASSIGN(const auto last_run, entry || at > now || child.has_unstarted_root
                                     ? std::string()
                                     : explain_unscheduled_run(reader, job, at));
  DK_ASSIGN(const auto unscheduled, explain_unscheduled_wait(reader, job));
  DK_ASSIGN(const auto owed_steps, explain_owed_steps(reader, job, at));
  *text += last_run + unscheduled + owed_steps;
  auto json = JsonWriter::object();
  json.field("at", at);
  json.field("outcome", entry ? outcome_name(*entry) : "none");
  json.field("reason", entry ? state::reason_name(entry->row.reason()) : "");
  if (entry && (is_uncertain(*entry) || is_lost(*entry))) json.field("may_have_run", true);
  json.field("text", *text);
  if (!child.pipeline_at.is_zero()) json.field("pipeline_at", child.pipeline_at);
  if (!entry && !job.is_child() && !is_activation(at, job)) {
    DK_ASSIGN(const Instant nearest, find_nearest_time(reader, job, at, now));
    if (!nearest.is_zero()) json.field("nearest", nearest);
  }
  if (entry) append_row(json.key("row"), *entry, outages);
  if (entry && entry->has_run() && entry->result != "running" && !entry->waiting) {
    DK_ASSIGN(const auto cause,
              RunCauses(reader, caller).of_finished_run(job.uid, entry->row.group()));
    if (!cause.empty()) json.field("cause", cause);
  }
  return json.take();
}

// Both routes combine several rows, so they read one snapshot of the store.
Reply get_ledger(const Services& services, const ExchangePtr& exchange) {
  const auto reader = services.store.snapshot();
  DK_ASSIGN(const auto job, state::require_job(*reader, exchange->parameter(0)));
  DK_ASSIGN(auto entries, list_ledger_entries(*reader, job, services.clock.wall()));
  DK_ASSIGN(const auto outages, OutageLog::read(*reader, services.clock.wall()));
  const Page page = read_page(*exchange, kLedgerPageLength);
  auto json = JsonWriter::array();
  for (std::uint64_t i = page.start; i < page.end && i < entries.size(); ++i) {
    hide_blocker(exchange->grant().principal(), &entries[i].row);
    append_row(json, entries[i], outages);
  }
  exchange->add_header("X-Total-Count", std::to_string(entries.size()));
  return Response::json(200, json.take());
}

Reply get_explanation(const Services& services, const ExchangePtr& exchange) {
  const auto at = parse_rfc3339(exchange->query("at"));
  if (!at)
    return fail(ErrorCode::InvalidArgument,
                "at must be a time such as 2026-01-02T03:04:05Z: " + at.error().message,
                ErrorDetail::InvalidTime);
  return on_worker(services, exchange, [&services, at = *at](const ExchangePtr& e) -> Reply {
    const auto reader = services.store.snapshot();
    DK_ASSIGN(const auto job, state::require_job(*reader, e->parameter(0)));
    DK_ASSIGN(auto body, explanation_json(services.jobs, *reader, e->grant().principal(), job, at,
                                          services.clock.wall()));
    return Response::json(200, std::move(body));
  });
}

}  // namespace

void add_ledger_routes(Router& router, const Services& services) {
  router.add(net::Method::Get, "/v1/jobs/:job/ledger", auth::on_job(auth::Capability::Read),
             worker_handler(services, get_ledger));
  router.add(net::Method::Get, "/v1/jobs/:job/explain", auth::on_job(auth::Capability::Read),
             loop_handler(services, get_explanation));
}

}  // namespace dkron::api
