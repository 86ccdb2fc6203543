// The result of one run, and a job's next scheduled times.
#include <algorithm>
#include <cstdint>
#include <string>

#include "core/state/runs/run_history.h"
#include "core/state/views.h"
#include "domain/model/jobs/next_runs.h"
#include "lib/base/text/go_text.h"
#include "lib/base/text/json_writer.h"
#include "lib/base/try.h"
#include "roles/api/pools/wait_causes.h"
#include "roles/api/runs/routes.h"
#include "roles/api/runs/run_lookup.h"

namespace dkron::api {
namespace {

constexpr std::int64_t kNextTimesLimit = 1'000;

std::string next_times_json(const model::Job& job, Instant now, std::size_t count) {
  const auto schedule = model::parse_schedule(job, TimeZone::local());
  auto json = JsonWriter::array();
  if (!schedule) return json.take();
  std::vector<Instant> times = model::next_runs(job, TimeZone::local(), now, count);
  // The stored time comes due even if a leader in another time zone has computed it.
  if (job.next > now && !times.empty() && times.front() != job.next &&
      schedule->kind() == cron::Schedule::Kind::Fields && !job.cluster_timezone.empty()) {
    times = model::next_runs(job, TimeZone::local(), job.next, count - 1);
    times.insert(times.begin(), job.next);
  }
  for (const Instant time : times) {
    json.value(format_rfc3339(time, schedule->zone().to_civil(time).utc_offset_seconds));
  }
  return json.take();
}

Reply get_run_result(const Services& services, const ExchangePtr& exchange) {
  const auto group = go::parse_int(exchange->parameter(1));
  if (!group) return invalid("a run is named by its number, or by the value of DKRON_RUN_ID");
  return on_worker(services, exchange, [&services, group = *group](const ExchangePtr& e) -> Reply {
    DK_ASSIGN(const auto job, state::require_job(services.store.reader(), e->parameter(0)));
    const auto reader = services.store.snapshot();
    DK_ASSIGN(const auto waiting, find_waiting_runs(*reader, job.uid));
    DK_ASSIGN(const auto runs, state::list_runs(*reader, job.uid));
    const auto run = std::ranges::find(runs, group, &state::RunRecord::group);
    auto json = JsonWriter::object();
    json.field("group_id", std::to_string(group));
    // Released clients take any result but "running" for the end of the run.
    json.field("result", run == runs.end() ? std::nullopt : std::optional(run->result()));
    return Response::json(200, json.field_if_set("waiting", waiting.contains(group)).take());
  });
}

Reply get_next_times(const Services& services, const ExchangePtr& exchange) {
  const std::int64_t count =
      exchange->has_query("count") ? go::parse_int(exchange->query("count")).value_or(0) : 5;
  if (count < 1 || count > kNextTimesLimit) {
    return invalid("count must be between 1 and " + std::to_string(kNextTimesLimit));
  }
  return on_worker(services, exchange, [&services, count](const ExchangePtr& e) -> Reply {
    DK_ASSIGN(const auto job, state::require_job(services.store.reader(), e->parameter(0)));
    return Response::json(
        200, next_times_json(job, services.clock.wall(), static_cast<std::size_t>(count)));
  });
}

}  // namespace

void add_job_run_routes(Router& router, const Services& services) {
  router.add(net::Method::Get, "/v1/jobs/:job/runs/:group", auth::on_job(auth::Capability::Logs),
             taking_run(services, RunScope::Job, loop_handler(services, get_run_result)));
  router.add(net::Method::Get, "/v1/jobs/:job/next", auth::on_job(auth::Capability::Read),
             loop_handler(services, get_next_times));
}

}  // namespace dkron::api
