// GET /v1/runs: the runs and scheduled times of all jobs, newest first.
#include <array>
#include <unordered_set>

#include "core/state/access/job_access.h"
#include "core/state/history/run_search.h"
#include "core/state/pipelines/pipeline.h"
#include "core/state/reasons.h"
#include "core/state/runs/execution_id.h"
#include "core/state/typed_rows.h"
#include "core/state/views.h"
#include "domain/model/execution_cause.h"
#include "domain/model/rows.h"
#include "lib/base/error_detail.h"
#include "lib/base/text/go_text.h"
#include "lib/base/text/json_writer.h"
#include "lib/base/text/lists.h"
#include "lib/base/text/numbers.h"
#include "roles/api/attention/due_times.h"
#include "roles/api/attention/outage_log.h"
#include "roles/api/attention/run_causes.h"
#include "roles/api/history/routes.h"
#include "roles/api/jobs/job_query.h"
#include "roles/api/jobs/load_wait.h"
#include "roles/api/pools/wait_causes.h"
#include "roles/api/runs/run_lookup.h"

namespace dkron::api {
namespace {

using store::RunSummary;

// In the order of their numbers.
constexpr auto kRunOutcomes =
    std::to_array<std::string_view>({"waiting", "running", "success", "failed", "partially_failed",
                                     "cancelled", "skipped", "blocked", "missed", "unknown"});
// Runs from before the index are read job by job.
constexpr std::size_t kUnindexedJobsLimit = 1'000;
// Later runs were launched by a wrong clock.
constexpr Duration kRunsAheadLimit = minutes(5);

Result<std::int64_t> read_range_end(const Exchange& exchange, const std::string& name,
                                    Instant standard) {
  if (exchange.query(name).empty()) return state::index_time(standard);
  const auto time = parse_rfc3339(exchange.query(name));
  if (!time)
    return fail(ErrorCode::InvalidArgument, name + " must be a time such as 2026-01-02T03:04:05Z",
                ErrorDetail::InvalidTime);
  return state::index_time(*time);
}

Result<state::RunQuery> read_run_query(const Exchange& exchange, std::string_view run,
                                       Instant now) {
  state::RunQuery query{now};
  DK_ASSIGN(query.limit, read_limit(exchange, 50, 1'000));
  DK_ASSIGN(query.ended_since, read_range_end(exchange, "since", Instant()));
  DK_ASSIGN(const std::int64_t until, read_range_end(exchange, "until", now + kRunsAheadLimit));
  if (until < query.ended_since)
    return invalid("since must not be later than until, or in the future");
  query.before = {until, UINT64_MAX};
  if (!run.empty()) {
    const std::size_t dash = run.find('-');
    const std::int64_t time = whole_number<std::int64_t>(run.substr(0, dash)).value_or(0);
    if (time <= 0 || time >= state::kLastIndexTime)
      return invalid("run must be a run's number, the value of DKRON_RUN_ID, or an execution's ID");
    // An execution ID begins with its start time, by the clock of its node.
    const std::int64_t skew = dash == run.npos ? 0 : 5 * state::kSecondNs;
    if (dash == run.npos) query.launched_since = time;
    query.ended_since = std::max(query.ended_since, time - skew);
    query.before.time = std::min(until, time + skew);
  }
  if (const std::string_view text = exchange.query("cursor"); !text.empty()) {
    const std::size_t dash = text.find('-');
    const auto time = whole_number<std::int64_t>(text.substr(0, dash));
    const auto uid = whole_number<std::uint64_t>(text.substr(dash + 1));
    if (dash == text.npos || !time || !uid)
      return invalid("cursor must be the next_cursor of the previous page");
    query.before = std::min(query.before, {*time, *uid});
  }
  for (const auto& name : split_nonempty(exchange.query("outcome"), ',')) {
    const auto found = std::ranges::find(kRunOutcomes, name);
    if (found == kRunOutcomes.end())
      return invalid("unknown outcome " + go::quote(name.substr(0, 64)) + ": use " +
                     joined(kRunOutcomes));
    query.outcomes.insert(static_cast<RunSummary::Outcome>(found - kRunOutcomes.begin()));
  }
  return query;
}

// The jobs and the node that a request asks for.
struct RunSelection {
  const auth::Grant& grant;
  const state::JobIndex& index;
  std::string_view node;
  std::set<std::string> names{};
  std::optional<std::vector<state::JobRef>> matches{};  // Of the job filters, if there are any.
  std::unordered_set<std::uint64_t> uids{};

  bool includes(const RunSummary& run) const {
    return (!matches || uids.contains(run.uid())) && (names.empty() || names.contains(run.job())) &&
           (node.empty() || std::ranges::contains(run.nodes(), node)) &&
           grant.allows(auth::Capability::Read, run.job());
  }

  std::optional<std::vector<state::JobRef>> few_jobs() const {
    std::vector<state::JobRef> jobs;
    for (const std::string& name : names) {
      if (state::JobRef job; index.find(name, &job)) jobs.push_back(std::move(job));
    }
    state::IndexQuery readable;
    readable.end = kUnindexedJobsLimit + 1;
    state::confine(grant, auth::Capability::Read, &readable);
    if (names.empty()) jobs = matches ? *matches : index.list(readable).jobs;
    if (jobs.size() > kUnindexedJobsLimit) return std::nullopt;
    return jobs;
  }
};

Result<RunSelection> read_run_selection(const Services& services, const store::Reader& reader,
                                        const Exchange& exchange) {
  const auto faults = find_filter_faults(exchange, reader,
                                         {"since", "until", "outcome", "node", "job", "run",
                                          "limit", "cursor", "consistent", "pretty"});
  if (!faults.empty()) return invalid(faults.front());
  RunSelection selection{exchange.grant(), services.index, exchange.query("node")};
  bool has_filter = false;
  for (const net::QueryParameter& parameter : exchange.request().query) {
    if (parameter.value.empty()) continue;
    if (parameter.name == "job") selection.names.insert(parameter.value);
    has_filter |= is_job_filter(parameter.name);
  }
  if (selection.names.empty() || selection.names.size() > kUnindexedJobsLimit)
    DK_TRY(services.index.check_loaded());
  if (!has_filter) return selection;
  DK_ASSIGN(auto page, find_jobs(exchange, services.index, reader, services.clock.wall(),
                                 auth::Capability::Read));
  for (const state::JobRef& job : page.jobs) selection.uids.insert(job.uid);
  selection.matches = std::move(page.jobs);
  return selection;
}

// Whether the run was lost before it started, and its scheduled time has since been launched again.
bool is_superseded(const RunSummary& run) {
  return run.count() == 0 && run.reason() == store::LedgerRow::LOST;
}

// Whether a step that was listed as unknown has had its run reported since, or is settled.
bool is_reported_since(const store::Reader& reader, const RunSummary& run) {
  if (run.outcome() != RunSummary::UNKNOWN || !run.has_pipeline()) return false;
  const auto step =
      state::read_message<store::PipelineStep>(reader, state::step_key(run.pipeline(), run.job()));
  if (step && (step->outcome() == RunSummary::NOT_NEEDED || !step->marked_by().empty()))
    return true;
  return step && step->reason() != store::LedgerRow::RESTORED && step->group() != 0 &&
         step->group() < run.time();
}

// A superseded run did no work, so its row only leads to its execution.
bool is_obsolete(const store::Reader& reader, const RunSummary& run) {
  if (is_reported_since(reader, run)) return true;
  if (!is_superseded(run)) return false;
  const std::string rows = store::keys::executions_from(run.uid(), run.time());
  return !state::has_rows(reader, rows, store::keys::end_of(rows)).value_or(true);
}

// What the pipeline run knows about an unsuccessful run of its step.
Result<void> write_step_marks(JsonWriter& json, const store::Reader& reader,
                              const RunSummary& run) {
  if (!run.has_pipeline() || run.count() != 0 || run.outcome() <= RunSummary::SUCCESS) return {};
  DK_ASSIGN(const auto step, state::read_message<store::PipelineStep>(
                                 reader, state::step_key(run.pipeline(), run.job())));
  if (step.group() != run.time()) return {};
  json.field_if_set("marked_by", step.marked_by());
  json.field_if_set("may_have_run", state::may_have_run(step));
  return {};
}

Result<void> write_run_cause(JsonWriter& json, const RunSummary& run, const OutageLog& outages,
                             RunCauses& causes) {
  const bool is_run = run.count() == 0;
  std::string cause;
  if (run.http_error() != 0) {
    json.field("http_error", run.http_error());
    cause = model::http_status_text(run.http_error());
  } else if (run.outcome() == RunSummary::WAITING) {
    DK_ASSIGN(cause, causes.of_wait(run));
  } else if (is_run && run.outcome() > RunSummary::SUCCESS) {
    DK_ASSIGN(cause, causes.of_finished_run(run.uid(), run.time()));
  }
  json.field_if_set("cause", cause);
  if (is_run && run.kind() != store::OpenGroup::LATE) return {};
  const Instant first = Instant::from_unix_nanos(is_run ? run.scheduled_at() : run.time());
  const Instant last = is_run ? first : first + Duration(run.length_ns());
  if (const PastOutage* outage = outages.blame(first, last, run.reason()))
    json.field("outage", RawJson{outage->to_json()});
  return {};
}

void write_run_summary(JsonWriter& json, const RunSelection& selection, const RunSummary& run) {
  const auto may_read = [&selection](const std::string& job) {
    return selection.grant.allows(auth::Capability::Read, job);
  };
  const bool is_run = run.count() == 0;
  const bool has_ended = run.outcome() > RunSummary::RUNNING;
  const bool has_own_time =
      is_run || run.kind() >= store::OpenGroup::DEPENDENT || run.scheduled_at() != 0;
  const std::int64_t end = run.time() + run.length_ns();
  json.field("job", run.job()).field("time", Instant::from_unix_nanos(run.time()));
  json.field("run_id", is_run ? std::optional(std::to_string(run.time())) : std::nullopt);
  json.field("outcome", run_outcome_name(run.outcome()));
  json.field("reason", state::reason_name(run.reason()));
  json.field("kind", is_superseded(run) ? "superseded" : run_kind_name(run.kind()));
  json.field("scheduled_at", nanos_or_null(has_own_time ? run.scheduled_at() : run.time()));
  json.field("started_at", nanos_or_null(run.nodes().empty() ? 0 : run.time() + run.wait_ns()));
  json.field("finished_at", nanos_or_null(is_run && has_ended ? end : 0));
  json.field("nodes", run.nodes()).field("attempts", run.attempts()).field("pool", run.pool());
  json.field("count", std::max(run.count(), 1U)).field("until", nanos_or_null(is_run ? 0 : end));
  json.field_if_set("count_is_minimum", run.count_is_minimum());
  if (!run.blocked_by().empty())
    json.field("blocked_by", may_read(run.blocked_by()) ? run.blocked_by() : "(hidden)");
  if (run.has_pipeline()) {
    state::JobSummary root;
    const bool is_known = selection.index.find(run.pipeline().uid(), &root) && may_read(root.name);
    json.key("pipeline").begin_object().field("job", is_known ? root.name : run.job());
    json.field("id", std::to_string(run.pipeline().group())).end();
  }
}

Result<std::string> interruptions_json(const store::Reader& reader, const state::RunQuery& query) {
  auto json = JsonWriter::array();
  const auto add = [&](const char* kind, const store::Time& since, const store::Time& until,
                       const std::string& by) {
    const std::int64_t first = state::index_time(model::get_time(since));
    const std::int64_t last = state::index_time(model::get_time(until));
    if (first == 0 || first > query.before.time || (last != 0 && last < query.ended_since)) return;
    json.begin_object().field("kind", kind).field("since", nanos_or_null(first));
    json.field("until", nanos_or_null(last)).field("by", by).end();
  };
  DK_ASSIGN(auto scheduler, state::read_scheduler(reader));
  DK_ASSIGN(const auto recoveries, state::read_recoveries(reader));
  DK_ASSIGN(const auto restore, state::read_restore(reader));
  if (scheduler.has_pause()) *scheduler.add_past() = scheduler.pause();
  for (const auto& pause : scheduler.past()) add("pause", pause.since(), pause.until(), pause.by());
  for (const auto& recovery : recoveries.list()) add("recovery", recovery.at(), recovery.at(), "");
  add("restore", restore.decided_until(), restore.decided_until(), "");
  return json.take();
}

// The parameter `run`. A value of DKRON_RUN_ID becomes the run's number, and selects its job.
Result<std::string> read_selected_run(const Services& services, const Exchange& exchange,
                                      RunSelection* selection) {
  const std::string named(exchange.query("job"));
  const auto given = parse_run_id(exchange.query("run"), named);
  if (!given) return std::string(exchange.query("run"));
  const bool may_read = exchange.grant().allows(auth::Capability::Read, named);
  DK_ASSIGN(const RunId id, resolve_run_hash(services, exchange.grant().principal(), *given,
                                             may_read ? named : ""));
  if (!selection->names.empty() && !selection->names.contains(id.job))
    return run_of_other_job(id, *selection->names.begin());
  selection->names = {id.job};
  return std::to_string(id.run);
}

Result<std::string> run_list_json(const Services& services, const Exchange& exchange) {
  const auto reader = services.store.snapshot();
  DK_ASSIGN(auto selection, read_run_selection(services, *reader, exchange));
  DK_ASSIGN(const std::string id, read_selected_run(services, exchange, &selection));
  DK_ASSIGN(auto query, read_run_query(exchange, id, services.clock.wall()));
  query.filter = [&](const RunSummary& run) {
    return selection.includes(run) && !is_obsolete(*reader, run) &&
           (id.find('-') == id.npos || has_execution(*reader, run.uid(), run.time(), id));
  };
  query.jobs = std::bind_front(&RunSelection::few_jobs, &selection);
  if (id.empty() && selection.node.empty()) {
    DK_ASSIGN(query.due_times, list_due_times(*reader, services.index, query));
  }
  DK_ASSIGN(const auto outages, OutageLog::read(*reader, query.now));
  RunCauses causes(*reader, exchange.grant().principal());
  DK_ASSIGN(const auto page, state::search_runs(*reader, query));
  DK_ASSIGN(const auto interruptions, interruptions_json(*reader, query));
  auto json = JsonWriter::object();
  json.key("runs").begin_array();
  for (const RunSummary& run : page.runs) {
    write_run_summary(json.begin_object(), selection, run);
    DK_TRY(write_step_marks(json, *reader, run));
    DK_TRY(write_run_cause(json, run, outages, causes));
    json.end();
  }
  std::optional<std::string> cursor;
  if (page.next) cursor = std::to_string(page.next->time) + "-" + std::to_string(page.next->uid);
  json.end().field("next_cursor", cursor);
  json.field("complete_since", nanos_or_null(page.complete_since));
  json.field("interruptions", RawJson{interruptions});
  json.field("outages", RawJson{outages.to_json(Instant::from_unix_nanos(query.ended_since),
                                                Instant::from_unix_nanos(query.before.time))});
  return json.take();
}

Reply get_run_list(const Services& services, const ExchangePtr& exchange) {
  DK_ASSIGN(auto body, run_list_json(services, *exchange));
  return Response::json(200, std::move(body));
}

}  // namespace

std::string_view run_outcome_name(RunSummary::Outcome outcome) {
  const auto number = static_cast<std::size_t>(outcome);
  return number < kRunOutcomes.size() ? kRunOutcomes.at(number) : "not_needed";
}

bool has_execution(const store::Reader& reader, std::uint64_t uid, std::int64_t group,
                   std::string_view id) {
  if (id.find('-') == id.npos) return false;
  const auto has_id = [id](const auto& attempt) {
    return model::Execution::make_id(model::get_time(attempt.started_at()), attempt.node()) == id;
  };
  const auto open = state::read_message<store::OpenGroup>(reader, store::keys::group(uid, group));
  const auto ended =
      state::list_messages<store::Execution>(reader, store::keys::executions_from(uid, group));
  return (open && std::ranges::any_of(open->targets(), has_id)) ||
         (ended && std::ranges::any_of(
                       *ended, [id](const auto& row) { return state::has_execution_id(row, id); }));
}

std::optional<Instant> nanos_or_null(std::int64_t time) {
  if (time == 0) return std::nullopt;
  return Instant::from_unix_nanos(time);
}

Result<std::size_t> read_limit(const Exchange& exchange, std::size_t standard, std::size_t most) {
  if (!exchange.has_query("limit")) return standard;
  const std::size_t limit = whole_number<std::size_t>(exchange.query("limit")).value_or(0);
  if (limit == 0 || limit > most)
    return invalid("limit must be between 1 and " + std::to_string(most));
  return limit;
}

void add_run_list_route(Router& router, const Services& services) {
  add_route_across_jobs(router, services, net::Method::Get, "/v1/runs",
                        auth::on_some_jobs(auth::Capability::Read),
                        worker_handler(services, get_run_list));
}

}  // namespace dkron::api
