// GET /v1/deadlines and GET /v1/jobs/:job/deadlines.
#include <set>

#include "core/runner/deadlines/deadline_list.h"
#include "core/state/deadlines/deadline_rows.h"
#include "core/state/history/run_index.h"
#include "core/state/typed_rows.h"
#include "core/state/views.h"
#include "lib/base/text/json_writer.h"
#include "roles/api/history/routes.h"
#include "roles/api/jobs/job_query.h"
#include "roles/api/jobs/load_wait.h"
#include "roles/api/routes.h"

namespace dkron::api {
namespace {

Response respond_with_deadlines(const ExchangePtr& exchange, runner::DeadlineList list) {
  const auto is_shown = [&exchange](const std::string& job) {
    return exchange->grant().allows(auth::Capability::Read, job);
  };
  const auto time = [](Instant at) { return nanos_or_null(state::index_time(at)); };
  auto json = JsonWriter::array();
  for (runner::DeadlineView& view : list.deadlines) {
    runner::hide_jobs(is_shown, &view);
    json.begin_object().field("job", view.job).field("root", view.root);
    json.field("status", to_string(view.status)).field("scheduled_at", time(view.scheduled_at));
    json.field("finish_by", time(view.finish_by)).field("expected_end", time(view.expected_end));
    json.field("finished_at", time(view.finished_at)).field("cause", runner::describe_cause(view));
    json.field("critical_path", view.critical_path);
    if (view.has_pipeline_run) json.field("pipeline_run", std::to_string(view.root_run));
    json.end();
  }
  exchange->add_header("X-Total-Count", std::to_string(list.total));
  return Response::json(200, json.take());
}

Result<runner::DeadlineList> read_all_deadlines(const Services& services,
                                                const Exchange& exchange) {
  using Resume = runner::ForecastOptions::Resume;
  const auto reader = services.store.snapshot();
  const auto faults = find_filter_faults(exchange, *reader,
                                         {"limit", "in_danger", "resume", "pretty", "consistent"});
  if (!faults.empty()) return invalid(faults.front());
  runner::DeadlineQuery query{{services.clock.wall(), TimeZone::local()}};
  DK_ASSIGN(query.limit, read_limit(exchange, 100, 10'000));
  query.only_in_danger = exchange.flag("in_danger");
  if (exchange.has_query("resume")) {
    const std::string_view missed = exchange.query("resume");
    if (missed != "policy" && missed != "skip") return invalid("resume must be policy or skip");
    query.forecast.resume = missed == "skip" ? Resume::SkipsDue : Resume::ByPolicy;
  }
  // The overview polls this route, so a cluster without deadlines must not visit its jobs.
  DK_ASSIGN(const bool has_any, state::has_rows(*reader, state::kDeadlineRows,
                                                store::keys::end_of(state::kDeadlineRows)));
  if (!has_any) return runner::DeadlineList();
  DK_ASSIGN(const auto page,
            find_jobs(exchange, services.index, *reader, query.forecast.now, auth::Capability::Read,
                      {[](const state::JobSummary& job) { return job.has_finish_by; }}));
  std::set<std::uint64_t> uids;
  for (const state::JobRef& job : page.jobs) uids.insert(job.uid);
  query.includes_job = [&uids](std::uint64_t uid) { return uids.contains(uid); };
  return runner::list_deadlines(*reader, query);
}

Result<runner::DeadlineList> read_job_deadlines(const Services& services,
                                                const Exchange& exchange) {
  const auto reader = services.store.snapshot();
  DK_ASSIGN(const auto job, state::require_job(*reader, exchange.parameter(0)));
  runner::DurationHistory history;
  runner::Forecaster forecaster(*reader, {services.clock.wall(), TimeZone::local()}, history);
  DK_ASSIGN(const auto review,
            runner::review_deadlines(forecaster, job.uid, {.includes_next = true}));
  return runner::DeadlineList{review.views, review.views.size()};
}

template <auto Read>
Reply get_deadlines(const Services& services, const ExchangePtr& exchange) {
  DK_ASSIGN(auto list, Read(services, *exchange));
  return respond_with_deadlines(exchange, std::move(list));
}

}  // namespace

void add_deadline_routes(Router& router, const Services& services) {
  add_route_across_jobs(router, services, net::Method::Get, "/v1/deadlines",
                        auth::on_some_jobs(auth::Capability::Read),
                        worker_handler(services, get_deadlines<read_all_deadlines>));
  router.add(net::Method::Get, "/v1/jobs/:job/deadlines", auth::on_job(auth::Capability::Read),
             worker_handler(services, get_deadlines<read_job_deadlines>));
}

}  // namespace dkron::api
