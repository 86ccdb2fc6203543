// GET /v1/recent-runs: the results of the last runs of several jobs in one request.
#include <algorithm>
#include <boost/json.hpp>
#include <map>

#include "api/api.h"
#include "state/machine.h"
#include "state/views.h"

namespace dkron::api {
namespace {

constexpr std::size_t kRecentRunsJobLimit = 100;
constexpr std::size_t kRecentRunsPerJob = 10;

// Adds up the executions of one run.
class RunTally {
 public:
  void add(const model::Execution& execution) {
    const Instant start =
        execution.started_at.is_zero() ? execution.finished_at : execution.started_at;
    if (started_at_.is_zero() || start < started_at_) started_at_ = start;
    finished_at_ = std::max(finished_at_, execution.finished_at);
    is_running_ |= execution.finished_at.is_zero() || !execution.retry_at.is_zero();
    is_cancelled_ |= !execution.success && !execution.canceled_by.empty();
    has_success_ |= execution.success;
    // A retry replaces one failed attempt, which may have run on another node.
    final_failures_ += (execution.success ? 0 : 1) - (execution.attempt > 1 ? 1 : 0);
  }

  boost::json::object describe(std::int64_t group) const {
    boost::json::object run{{"group", std::to_string(group)},
                            {"result", result()},
                            {"started_at", format_rfc3339(started_at_)},
                            {"finished_at", nullptr}};
    if (!is_running_) run["finished_at"] = format_rfc3339(finished_at_);
    return run;
  }

 private:
  const char* result() const {
    if (is_running_) return "running";
    if (is_cancelled_) return "cancelled";
    if (!has_success_) return "failed";
    return final_failures_ > 0 ? "partially_failed" : "success";
  }

  Instant started_at_;
  Instant finished_at_;
  bool is_running_ = false;
  bool is_cancelled_ = false;
  bool has_success_ = false;
  int final_failures_ = 0;
};

Result<boost::json::array> list_recent_runs(const store::Reader& reader, const model::Job& job) {
  const auto executions = state::list_executions(
      reader, job, job.keep_executions == 0 ? state::kDefaultKeepExecutions : job.keep_executions);
  if (!executions) return fail(executions.error());
  std::map<std::int64_t, RunTally, std::greater<>> tallies;
  for (const model::Execution& execution : *executions) tallies[execution.group].add(execution);
  boost::json::array runs;
  for (const auto& [group, tally] : tallies) {
    if (runs.size() == kRecentRunsPerJob) break;
    runs.push_back(tally.describe(group));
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
    if (!exchange.grant().allows(auth::Capability::Logs, name)) continue;
    const auto job = state::find_job(reader, name);
    if (!job) return fail(job.error());
    if (!*job) continue;
    auto runs = list_recent_runs(reader, **job);
    if (!runs) return fail(runs.error());
    jobs[name] = std::move(*runs);
  }
  return boost::json::serialize(jobs);
}

}  // namespace

void Api::add_recent_runs_route() {
  router_.add(net::Method::Get, "/v1/recent-runs", auth::on_some_jobs(auth::Capability::Logs),
              [this](const ExchangePtr& exchange) {
                on_worker(exchange, [this](const ExchangePtr& e) {
                  auto body = read_recent_runs(services_.store.reader(), *e);
                  if (!body) return e->error(body.error());
                  e->json(200, std::move(*body));
                });
              });
}

}  // namespace dkron::api
