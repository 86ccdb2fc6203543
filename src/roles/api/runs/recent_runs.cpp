// GET /v1/recent-runs: the results of the last runs of several jobs in one request.
#include <optional>
#include <set>
#include <string_view>

#include "core/state/runs/run_history.h"
#include "core/state/views.h"
#include "lib/base/text/json_writer.h"
#include "lib/base/try.h"
#include "roles/api/pools/wait_causes.h"
#include "roles/api/runs/routes.h"

namespace dkron::api {
namespace {

constexpr std::size_t kRecentRunsJobLimit = 100;
constexpr std::size_t kRecentRunsPerJob = 10;

Result<void> write_recent_runs(JsonWriter& json, const store::Reader& reader, std::uint64_t uid) {
  DK_ASSIGN(const auto records, state::list_runs(reader, uid));
  DK_ASSIGN(const auto waiting, find_waiting_runs(reader, uid));
  json.begin_array();
  std::size_t count = 0;
  for (auto record = records.rbegin(); record != records.rend() && count < kRecentRunsPerJob;
       ++record, ++count) {
    const Instant launched_at = Instant::from_unix_nanos(record->group);
    json.begin_object().field("group", std::to_string(record->group));
    json.field("result", waiting.contains(record->group) ? "waiting" : record->result());
    json.field("launched_at", launched_at);
    json.field("finished_at", record->is_in_progress()
                                  ? std::nullopt
                                  : std::optional(launched_at + record->length));
    json.field_if_set("http_error", record->http_error).end();
  }
  json.end();
  return {};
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
  auto json = JsonWriter::object();
  std::set<std::string_view> seen;
  for (const std::string& name : names) {
    if (!seen.insert(name).second || !exchange.grant().allows(auth::Capability::Read, name))
      continue;
    DK_ASSIGN(const auto job, state::find_job(reader, name));
    if (!job) continue;
    DK_TRY(write_recent_runs(json.key(name), reader, job->uid));
  }
  return json.take();
}

Reply get_recent_runs(const Services& services, const ExchangePtr& exchange) {
  DK_ASSIGN(auto body, read_recent_runs(*services.store.snapshot(), *exchange));
  return Response::json(200, std::move(body));
}

}  // namespace

void add_recent_runs_route(Router& router, const Services& services) {
  router.add(net::Method::Get, "/v1/recent-runs", auth::on_some_jobs(auth::Capability::Read),
             worker_handler(services, get_recent_runs));
}

}  // namespace dkron::api
