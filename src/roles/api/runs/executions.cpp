// Executions of a job, and what runs now (spec rest-api 5, 6.6).
#include <algorithm>

#include "core/runner/deadlines/durations.h"
#include "core/state/access/job_access.h"
#include "core/state/definitions/job_rows.h"
#include "core/state/machine.h"
#include "core/state/views.h"
#include "domain/model/jobs/job_json.h"
#include "lib/base/text/json_writer.h"
#include "lib/base/text/numbers.h"
#include "lib/base/try.h"
#include "roles/api/paging.h"
#include "roles/api/runs/routes.h"
#include "roles/api/runs/run_lookup.h"

namespace dkron::api {
namespace {

using model::Execution;
using Less = bool (*)(const Execution&, const Execution&);

// The order for `_sort`; null for an unknown field. The default sorts by id as text.
Less order_by(std::string_view field) {
  if (field.empty() || field == "id")
    // Executions without start share an id.
    return [](const Execution& a, const Execution& b) {
      const std::string id_a = a.id(), id_b = b.id();
      return id_a != id_b ? id_a < id_b : a.group < b.group;
    };
  if (field == "started_at")
    return [](const Execution& a, const Execution& b) { return a.started_at < b.started_at; };
  if (field == "finished_at")
    return [](const Execution& a, const Execution& b) { return a.finished_at < b.finished_at; };
  if (field == "attempt")
    return [](const Execution& a, const Execution& b) { return a.attempt < b.attempt; };
  return nullptr;
}

// -1, no limit, for what is not a number and for negative ones.
std::int64_t read_output_limit(std::string_view text) {
  return std::max<std::int64_t>(whole_number<std::int64_t>(text).value_or(-1), -1);
}

// Above it the outputs of a list are left out, and marked as cut like those of output_size_limit:
// ten thousand runs may hold 256 kB each, six times that as JSON.
constexpr std::size_t kListedOutputBytes = std::size_t{32} * 1024 * 1024;

// Each output is read when it is written, so that one at a time is in memory.
Result<std::string> list_page(const store::Reader& reader, const auth::Grant& grant,
                              const model::Job& job, std::vector<Execution> page,
                              std::int64_t output_limit) {
  const auto zone = TimeZone::load(job.timezone).value_or(TimeZone::utc());
  auto json = JsonWriter::array();
  for (Execution& row : page) {
    Execution execution = std::move(row);
    if (json.size_bytes() < kListedOutputBytes) {
      if (auto read = state::read_output(reader, job.uid, &execution); !read)
        return fail(read.error());
    }
    state::redact(grant, &execution);
    model::write_listed_execution(json, execution, zone, output_limit);
  }
  return json.take();
}

// Zero if the job has no recent success.
using ExpectedEnd = std::function<Instant(const Execution&)>;

// On a worker thread.
ExpectedEnd make_busy_forecast(const Services& services) {
  return [&services, history = runner::DurationHistory()](const Execution& run) mutable {
    const store::Reader& reader = services.store.reader();
    const auto job = state::find_job_rows(reader, run.job_name).value_or(std::nullopt);
    if (!job || run.started_at.is_zero()) return Instant();
    const auto durations = history.read(reader, job->state);
    if (!durations || !durations->is_known()) return Instant();
    return runner::forecast_attempt(*durations, run.started_at, {services.clock.wall()});
  };
}

Reply answer_busy(const ExchangePtr& exchange, Busy busy, const ExpectedEnd& forecast = nullptr) {
  constexpr std::size_t kForecastsLimit = 1'000;
  std::size_t forecasts = 0;
  std::erase_if(busy.executions, [&exchange](const Execution& run) {
    return !exchange->grant().allows(auth::Capability::Read, run.job_name);
  });
  std::sort(busy.executions.begin(), busy.executions.end(),
            [](const Execution& a, const Execution& b) { return a.started_at < b.started_at; });
  auto json = JsonWriter::array();
  for (Execution& execution : busy.executions) {
    state::redact(exchange->grant(), &execution);
    model::write_execution_fields(json.begin_object(), execution, TimeZone::utc());
    const Instant end =
        forecast && ++forecasts <= kForecastsLimit ? forecast(execution) : Instant();
    json.field_if_set("expected_end", end.floor_seconds()).end();
  }
  exchange->add_header("X-Total-Count", std::to_string(busy.executions.size()));
  if (!busy.partial_because.empty()) {
    exchange->add_header("X-Dkron-Partial", std::move(busy.partial_because));
  }
  return Response::json(200, json.take());
}

// On a worker thread. Runs continue without a leader, and the replica knows which had started.
void add_recorded_attempts(const store::Reader& reader, Busy* busy) {
  constexpr std::size_t kAttemptsLimit = 10'000;
  auto attempts = state::list_started_attempts(reader, kAttemptsLimit);
  if (!attempts) return;
  busy->partial_because.insert(0, "runs on other nodes are shown as last recorded; ");
  for (Execution& attempt : *attempts) {
    if (attempt.node_name != busy->only_node) busy->executions.push_back(std::move(attempt));
  }
}

// What the leader has written may not have come here yet.
Reply answer_written_job(const Services& services, const ExchangePtr& exchange) {
  const auto answer = [&services, exchange] {
    return answer_job(services, exchange, 200, exchange->parameter(0));
  };
  if (services.control.is_leader()) return answer();
  // The write is committed, so an error must not have a detail that invites sending it again.
  services.status.catch_up(on_result(exchange, [answer](const Result<void>& caught_up) -> Reply {
    if (!caught_up) return fail(caught_up.error().code, caught_up.error().message);
    return answer();
  }));
  return Response::later();
}

Reply get_executions(const Services& services, const ExchangePtr& exchange) {
  const Less less = order_by(exchange->query("_sort"));
  if (less == nullptr)
    return invalid("cannot sort executions by " + std::string(exchange->query("_sort")));
  DK_ASSIGN(const auto job, state::require_job(services.store.reader(), exchange->parameter(0)));
  const std::uint32_t keep =
      job.keep_executions == 0 ? state::kDefaultKeepExecutions : job.keep_executions;
  const auto reader = services.store.snapshot();
  DK_ASSIGN(auto executions, state::list_executions(*reader, job, keep));
  const bool descending = !exchange->has_query("_order") || exchange->query("_order") == "DESC";
  std::stable_sort(
      executions.begin(), executions.end(),
      [&](const Execution& a, const Execution& b) { return descending ? less(b, a) : less(a, b); });
  const std::uint64_t total = executions.size();
  const Page wanted = read_page(*exchange);
  std::vector<Execution> page;
  for (std::uint64_t i = wanted.start; i < std::min(total, wanted.end); ++i) {
    page.push_back(std::move(executions[i]));
  }
  DK_ASSIGN(auto body, list_page(*reader, exchange->grant(), job, std::move(page),
                                 read_output_limit(exchange->query("output_size_limit"))));
  exchange->add_header("X-Total-Count", std::to_string(total));
  return Response::json(200, std::move(body));
}

Reply get_execution(const Services& services, const ExchangePtr& exchange) {
  DK_ASSIGN(const auto job, state::require_job(services.store.reader(), exchange->parameter(0)));
  DK_ASSIGN(auto execution, require_execution(services, job, exchange->parameter(1)));
  state::redact(exchange->grant(), &execution);
  return Response::json(200, model::to_json(execution, TimeZone::utc()));
}

Reply delete_executions(const Services& services, const ExchangePtr& exchange) {
  DK_ASSIGN(const auto options, read_write_options(*exchange));
  return submit_write(services, exchange, state::DeleteExecutions{exchange->parameter(0), options},
                      [&services, exchange] { return answer_written_job(services, exchange); });
}

Reply get_busy(const Services& services, const ExchangePtr& exchange) {
  services.runs.busy(on_result(exchange, [&services, exchange](Busy busy) {
    const auto shared = std::make_shared<Busy>(std::move(busy));
    if (!shared->only_node.empty() || exchange->flag("forecast")) {
      return on_worker(services, exchange, [&services, shared](const ExchangePtr& e) {
        if (!shared->only_node.empty())
          add_recorded_attempts(services.store.reader(), shared.get());
        return answer_busy(e, std::move(*shared),
                           e->flag("forecast") ? make_busy_forecast(services) : nullptr);
      });
    }
    return respond_about_jobs(services, exchange, shared->executions.size(), [exchange, shared] {
      return answer_busy(exchange, std::move(*shared));
    });
  }));
  return Response::later();
}

}  // namespace

void add_execution_routes(Router& router, const Services& services) {
  router.add(net::Method::Get, "/v1/jobs/:job/executions", auth::on_job(auth::Capability::Logs),
             worker_handler(services, get_executions));
  router.add(net::Method::Get, "/v1/jobs/:job/executions/:execution",
             auth::on_job(auth::Capability::Logs),
             taking_run(services, RunScope::Job, worker_handler(services, get_execution)));
  router.add(net::Method::Delete, "/v1/jobs/:job/executions", auth::on_job(auth::Capability::Write),
             loop_handler(services, delete_executions));
  router.add(net::Method::Get, "/v1/busy", auth::on_some_jobs(auth::Capability::Read),
             loop_handler(services, get_busy));
}

}  // namespace dkron::api
