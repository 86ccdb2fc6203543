// GET /v1/recent-runs: the results of the last runs of several jobs in one request.
#include <boost/json.hpp>

#include "core/state/runs/run_history.h"
#include "core/state/views.h"
#include "lib/base/try.h"
#include "roles/api/pools/wait_causes.h"
#include "roles/api/runs/routes.h"

namespace dkron::api {
namespace {

constexpr std::size_t kRecentRunsJobLimit = 100;
constexpr std::size_t kRecentRunsPerJob = 10;

Result<boost::json::array> list_recent_runs(const store::Reader& reader, std::uint64_t uid) {
  DK_ASSIGN(const auto records, state::list_runs(reader, uid));
  DK_ASSIGN(const auto waiting, find_waiting_runs(reader, uid));
  boost::json::array runs;
  for (auto record = records.rbegin(); record != records.rend() && runs.size() < kRecentRunsPerJob;
       ++record) {
    const Instant launched_at = Instant::from_unix_nanos(record->group);
    boost::json::object run{
        {"group", std::to_string(record->group)},
        {"result", waiting.contains(record->group) ? "waiting" : record->result()},
        {"launched_at", format_rfc3339(launched_at)},
        {"finished_at", nullptr}};
    if (!record->is_in_progress())
      run["finished_at"] = format_rfc3339(launched_at + record->length);
    if (record->http_error != 0) run["http_error"] = record->http_error;
    runs.push_back(std::move(run));
  }
  return runs;
}

// A job that the caller may not see is left out like one that does not exist.
Result<std::string> read_recent_runs(const store::Reader& reader, const Exchange& exchange) {
  std::vector<std::string> names;
  for (const net::QueryParameter& parameter : exchange.request().query) {
    if (parameter.name == "job") names.push_back(parameter.value);
  }
  if (names.empty() || names.size() > kRecentRunsJobLimit) {
    return fail(ErrorCode::InvalidArgument,
                "the request names " + std::to_string(names.size()) + " jobs; name 1 to " +
                    std::to_string(kRecentRunsJobLimit) + ", as in ?job=backup&job=report");
  }
  boost::json::object jobs;
  for (const std::string& name : names) {
    if (!exchange.grant().allows(auth::Capability::Read, name)) continue;
    DK_ASSIGN(const auto job, state::find_job(reader, name));
    if (!job) continue;
    DK_ASSIGN(auto runs, list_recent_runs(reader, job->uid));
    jobs[name] = std::move(runs);
  }
  return boost::json::serialize(jobs);
}

void get_recent_runs(const Services& services, const ExchangePtr& exchange) {
  auto body = read_recent_runs(*services.store.snapshot(), *exchange);
  if (!body) return exchange->error(body.error());
  exchange->json(200, std::move(*body));
}

}  // namespace

void add_recent_runs_route(Router& router, const Services& services) {
  router.add(net::Method::Get, "/v1/recent-runs", auth::on_some_jobs(auth::Capability::Read),
             worker_handler(services, get_recent_runs));
}

}  // namespace dkron::api
