// GET /v1/missed: what each job has missed. The counts come from the planning of a backfill, so
// that they are what a catch-up would run.
#include <algorithm>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/state/backfill/backfill_plan.h"
#include "core/state/backfill/backfill_rows.h"
#include "core/state/machine.h"
#include "core/state/reasons.h"
#include "core/state/reports/undecided.h"
#include "core/state/runs/gaps.h"
#include "core/state/runs/ledger_notes.h"
#include "core/state/runs/run_history.h"
#include "core/state/typed_rows.h"
#include "core/state/views.h"
#include "domain/model/rows.h"
#include "lib/base/error_detail.h"
#include "lib/base/text/json_writer.h"
#include "lib/base/try.h"
#include "roles/api/attention/outage_log.h"
#include "roles/api/jobs/job_query.h"
#include "roles/api/jobs/load_wait.h"
#include "roles/api/pipelines/step_starts.h"
#include "roles/api/routes.h"
#include "roles/api/runs/ledger_entries.h"
#include "storage/store/keys.h"

namespace dkron::api {
namespace {

using store::LedgerRow;

constexpr std::size_t kMissedPageJobs = 1'000;
constexpr Duration kMissedPageTime = seconds(1);

struct MissedTimes {
  std::uint64_t count = 0;
  std::uint64_t may_have_run = 0;
  std::uint64_t pending = 0;
  std::uint64_t undecided = 0;
  std::uint64_t unconfirmed = 0;
  Instant first;
  Instant last;
  Instant last_missed;
  std::set<std::string> reasons;
  std::string obstacle;
  ErrorDetail obstacle_detail = ErrorDetail::None;

  // Oldest first.
  void add(Instant from, Instant to, std::uint64_t number, bool is_uncertain,
           std::string_view reason) {
    if (first.is_zero()) first = from;
    last = to;
    if (!is_uncertain) last_missed = to;
    (is_uncertain ? may_have_run : count) += number;
    reasons.emplace(reason);
  }
};

// Why the row's times are listed. They may also be uncertain because a backfill run was lost.
std::string_view missed_reason(const LedgerRow& row, bool is_uncertain) {
  if (is_uncertain && !state::may_have_run(row.reason()))
    return state::reason_name(LedgerRow::LOST);
  return row.group() != 0 ? "never started" : state::reason_name(row.reason());
}

// Whether the job's own settings asked for the skip. They did not ask for the loss of a run.
bool is_intended_skip(const LedgerRow& row) {
  const LedgerRow::Reason reason = row.reason();
  if (row.group() != 0 || (row.has_no_start() && reason == LedgerRow::CONCURRENCY)) return false;
  return state::is_intended(reason);
}

struct MissedSearch {
  const store::Reader& reader;
  const auth::Principal& caller;
  Instant since;
  Instant until;
  Instant now;
  bool is_paused = false;
  OutageLog outages{};

  // The rows without a started run that overlap the range, oldest first.
  Result<std::vector<LedgerRow>> read_rows(std::uint64_t uid) const {
    std::vector<LedgerRow> rows;
    DK_TRY(state::scan_prefix<LedgerRow>(
        reader, store::keys::ledger_of(uid), [&](std::string_view, LedgerRow&& row) {
          if (model::get_time(row.last()) < since) return false;
          if (state::is_gap(row) && model::get_time(row.first()) <= until)
            rows.push_back(std::move(row));
          return true;
        }));
    std::ranges::reverse(rows);
    if (rows.empty()) return rows;
    DK_ASSIGN(const auto notes, state::read_ledger_notes(reader, uid));
    std::erase_if(rows, [&notes](const LedgerRow& row) {
      return state::work_of(row) == state::Work::Unknown &&
             state::find_dismissal(notes, model::get_time(row.first()),
                                   model::get_time(row.last())) != nullptr;
    });
    return rows;
  }

  MissedTimes count_times(const model::Job& job, const std::vector<LedgerRow>& rows) const {
    MissedTimes recorded;
    for (const LedgerRow& row : rows) {
      if (is_intended_skip(row)) continue;
      const bool is_uncertain = state::work_of(row) == state::Work::Unknown;
      recorded.add(std::max(since, model::get_time(row.first())),
                   std::min(until, model::get_time(row.last())), row.count(), is_uncertain,
                   missed_reason(row, is_uncertain));
    }
    if (recorded.first.is_zero()) return recorded;
    store::BackfillRequest request;
    model::set_time(request.mutable_from(), recorded.first);
    model::set_time(request.mutable_to(), recorded.last);
    request.set_parallel(1);
    request.set_missed_only(true);
    request.set_include_may_have_run(true);
    const auto plan = state::plan_backfill(reader, job, request, TimeZone::local(), now);
    if (!plan) {
      recorded.obstacle = plan.error().message;
      recorded.obstacle_detail = plan.error().detail;
      return recorded;
    }
    LedgerRow disabled;
    disabled.set_reason(LedgerRow::DISABLED);
    MissedTimes planned;
    auto row = rows.begin();
    for (const Instant time : plan->times) {
      if (time > until) break;  // The plan's range moves with the jitter.
      while (row != rows.end() && model::get_time(row->last()) < time) ++row;
      const bool has_row = row != rows.end() && model::get_time(row->first()) <= time;
      const bool is_uncertain = plan->uncertain_times.contains(time);
      planned.add(time, time, 1, is_uncertain,
                  missed_reason(has_row ? *row : disabled, is_uncertain));
    }
    planned.unconfirmed = std::min<std::uint64_t>(plan->unconfirmed, planned.count);
    return planned;
  }

  // Times of an earlier schedule cannot be caught up, but they can be dismissed.
  Result<void> add_undecided(const model::Job& job, MissedTimes* times) const {
    DK_ASSIGN(const auto ranges,
              state::list_undecided(reader, job, since, until, TimeZone::local()));
    for (const state::UndecidedRange& range : ranges) times->undecided += range.count;
    if (ranges.empty() || !times->first.is_zero()) return {};
    times->first = ranges.front().first;
    times->last = ranges.back().last;
    times->obstacle = "the times are not in the job's current schedule";
    return {};
  }

  Result<void> add_pending(const model::Job& job, MissedTimes* times) const {
    if (!is_paused || job.next.is_zero() || job.next > until) return {};
    DK_ASSIGN(const auto entries, list_ledger_entries(reader, job, until));
    for (const LedgerEntry& entry : entries) {
      if (!entry.is_pending) continue;
      times->pending += entry.row.count();
      times->reasons.emplace(state::reason_name(entry.row.reason()));
      if (times->count + times->may_have_run > 0) continue;
      times->first = model::get_time(entry.row.first());
      times->last = std::max(times->last, model::get_time(entry.row.last()));
    }
    return {};
  }

  Result<std::string> find_obstacle(const model::Job& job) const {
    if (!auth::may(caller, auth::Capability::Run, job.name)) return "you may not run this job";
    if (!job.held_since.is_zero()) return "the job is on hold";
    if (job.disabled) return "the job is disabled";
    DK_ASSIGN(const auto backfill, state::find_backfill(reader, job.uid));
    return backfill && backfill->status() == store::Backfill::RUNNING ? "a backfill is in progress"
                                                                      : "";
  }

  Result<void> append_unfinished(const state::JobSummary& root, JsonWriter* roots) const {
    if (!root.has_children || root.has_parent) return {};
    DK_ASSIGN(const auto runs, list_runs_to_resume(reader, root.uid, since, until));
    if (!runs.empty()) roots->begin_object().field("job", root.name).field("runs", runs).end();
    return {};
  }

  // False if the job has missed nothing.
  Result<bool> append_job(const state::JobRef& ref, JsonWriter* jobs) const {
    DK_ASSIGN(const auto rows, read_rows(ref.uid));
    if (rows.empty() && !is_paused) return false;
    DK_ASSIGN(const auto job, state::find_job(reader, ref.uid));
    if (!job || job->is_child()) return false;
    MissedTimes times = count_times(*job, rows);
    if (!rows.empty()) DK_TRY(add_undecided(*job, &times));
    DK_TRY(add_pending(*job, &times));
    if (times.first.is_zero()) return false;
    DK_ASSIGN(const auto obstacle, find_obstacle(*job));
    JsonWriter& json = jobs->begin_object();
    json.field("job", job->name).field("count", times.count);
    json.field("may_have_run", times.may_have_run).field("undecided", times.undecided);
    json.field_if_set("unconfirmed", times.unconfirmed);
    json.field("pending", times.pending).field("first", times.first).field("last", times.last);
    json.field("last_missed", times.count > 0 ? std::optional(times.last_missed) : std::nullopt);
    json.field("reasons", times.reasons).field("has_dependents", !job->dependent_jobs.empty());
    json.field("obstacle", obstacle.empty() ? times.obstacle : obstacle);
    if (obstacle.empty() && !times.obstacle.empty())
      json.field("obstacle_detail", to_string(times.obstacle_detail));
    const bool was_in_outage = std::ranges::any_of(rows, [&](const LedgerRow& row) {
      const Instant first = std::max(times.first, model::get_time(row.first()));
      const Instant last = std::min(times.last, model::get_time(row.last()));
      return first <= last && outages.blame(first, last, row.reason()) != nullptr;
    });
    if (was_in_outage ||
        (times.pending > 0 && outages.blame(job->next, times.last, LedgerRow::PAUSED) != nullptr))
      json.field("in_outage", true);
    json.end();
    return true;
  }
};

Result<Instant> read_missed_bound(const Exchange& exchange, const std::string& name,
                                  Instant otherwise) {
  if (exchange.query(name).empty()) return otherwise;
  if (const auto time = parse_rfc3339(exchange.query(name))) return *time;
  return fail(ErrorCode::InvalidArgument, name + " must be a time such as 2026-01-02T03:04:05Z",
              ErrorDetail::InvalidTime);
}

// The jobs whose records must be read. During a pause, due times have none yet.
JobSearch select_candidates(Instant since, Instant until, Instant now, bool is_paused) {
  if (now - since > state::kLedgerAgeLimit - hours(24)) return {};
  return {[=](const state::JobSummary& job) {
            return state::may_have_gap(job.last_gap, since) ||
                   (is_paused && !job.next.is_zero() && job.next <= until);
          },
          is_paused ? std::nullopt : std::optional(state::Mark::HasGap)};
}

Result<std::string> missed_page_json(const Services& services, const Exchange& exchange) {
  const auto reader = services.store.snapshot();
  const auto faults =
      find_filter_faults(exchange, *reader, {"since", "until", "cursor", "pretty", "consistent"});
  if (!faults.empty()) return invalid(faults.front());
  const Instant now = services.clock.wall();
  DK_ASSIGN(Instant until, read_missed_bound(exchange, "until", now));
  until = std::max(std::min(until, now), Instant::from_unix(0));
  DK_ASSIGN(const Instant since, read_missed_bound(exchange, "since", until - hours(24)));
  if (since > until) return invalid("since must be in the past, and before until");
  DK_ASSIGN(const auto pause, state::read_scheduler_pause(*reader));
  DK_ASSIGN(const auto page,
            find_jobs(exchange, services.index, *reader, now, auth::Capability::Read,
                      select_candidates(since, until, now, pause.has_value())));
  DK_ASSIGN(auto outages, OutageLog::read(*reader, now));
  const MissedSearch search{
      *reader,           exchange.grant().principal(), since, until, now, pause.has_value(),
      std::move(outages)};

  auto json = JsonWriter::object();
  json.field("since", since).field("until", until).field("paused", search.is_paused);
  json.field("outages", RawJson{search.outages.to_json(since, until)}).key("jobs").begin_array();
  auto unfinished = JsonWriter::array();
  std::size_t listed = 0;
  const Duration deadline = services.clock.steady() + kMissedPageTime;
  auto next = std::ranges::lower_bound(page.jobs, std::string(exchange.query("cursor")), {},
                                       &state::JobRef::name);
  while (next != page.jobs.end()) {
    DK_ASSIGN(const bool is_listed, search.append_job(*next, &json));
    if (is_listed) ++listed;
    if (state::JobSummary job; services.index.find(next->uid, &job))
      DK_TRY(search.append_unfinished(job, &unfinished));
    ++next;
    if (listed == kMissedPageJobs || services.clock.steady() > deadline) break;
  }
  json.end().field("unfinished_pipelines", RawJson{unfinished.take()});
  json.field("next_cursor", next != page.jobs.end() ? std::optional(next->name) : std::nullopt);
  return json.take();
}

Reply get_missed(const Services& services, const ExchangePtr& exchange) {
  DK_ASSIGN(auto body, missed_page_json(services, *exchange));
  return Response::json(200, std::move(body));
}

}  // namespace

void add_missed_route(Router& router, const Services& services) {
  add_route_across_jobs(router, services, net::Method::Get, "/v1/missed",
                        auth::on_some_jobs(auth::Capability::Read),
                        worker_handler(services, get_missed));
}

}  // namespace dkron::api
