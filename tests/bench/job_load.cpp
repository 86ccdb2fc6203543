#include "job_load.h"

#include <algorithm>

#include "child_process.h"
#include "lib/base/time.h"
#include "polling.h"
#include "report.h"

namespace dkron::bench {
namespace {

constexpr int kSavingClients = 64;
constexpr double kSlowSavesPerSecond = 5'000;
constexpr double kSavingTimeoutSeconds = 1'800;
constexpr std::uint64_t kCreationLimit = 60'000;
// Ends just before a second does, when a server that keeps up has no runs in flight.
constexpr double kWarmUpSeconds = 1.95;

std::string make_save_request(const boost::json::object& job) {
  return make_post("/v1/jobs", boost::json::serialize(job));
}

struct Usage {
  RunTotals runs;
  double at = 0;
  double cpu_seconds = 0;
  double written_bytes = 0;
  double main_thread_seconds = 0;
  double raft_thread_seconds = 0;
};

Usage read_usage(const ServerProcess& server) {
  return {read_run_totals(server),
          now_seconds(),
          server.cpu_seconds(),
          server.written_bytes(),
          server.main_thread_cpu_seconds(),
          server.raft_thread_cpu_seconds()};
}

// The output of one failed run.
std::string find_failure(const ServerProcess& server) {
  const std::string job =
      fetch_field(server, "/v1/jobs?_sort=error_count&_order=DESC&_start=0&_end=1", "name");
  for (const boost::json::value& run : fetch_list(server, "/v1/jobs/" + job + "/executions")) {
    const boost::json::value* output = run.as_object().if_contains("output");
    if (!run.at("success").as_bool() && output != nullptr) return boost::json::serialize(*output);
  }
  return "";
}

}  // namespace

boost::json::object shell_job() {
  boost::json::object job = {{"schedule", "0 0 3 1 1 *"}, {"executor", "shell"}};
  job["executor_config"].emplace_object()["command"] = "/bin/true";
  return job;
}

std::string format_unix_time(std::int64_t unix_seconds) {
  return format_rfc3339(Instant::from_unix(unix_seconds));
}

void save_job(const ServerProcess& server, const boost::json::object& job) {
  if (fetch(server.port(), make_save_request(job)).empty())
    fatal("the server rejected the job " + boost::json::serialize(job));
}

void save_jobs(const ServerProcess& server, int from, int to,
               const std::function<boost::json::object(int number)>& make_job) {
  LoadOptions load;
  load.port = server.port();
  load.connections = std::min(to - from, kSavingClients);
  load.requests = static_cast<std::uint64_t>(to - from);
  load.seconds = kSavingTimeoutSeconds;
  load.make_request = [&](std::uint64_t i) {
    const int number = from + static_cast<int>(i);
    boost::json::object job = make_job(number);
    job["name"] = "run-" + std::to_string(number);
    return make_save_request(job);
  };
  const LoadResult result = run_load(load);
  if (result.errors > 0) fatal("the server rejected a job: " + result.first_error);
  if (result.answers < load.requests) fatal("timed out while saving jobs");
}

std::int64_t second_after_saving(int count) {
  return whole_second_in(0.2 + count / kSlowSavesPerSecond);
}

std::int64_t start_every_second(const ServerProcess& server, int count, boost::json::object job) {
  const std::int64_t start = second_after_saving(count);
  job["schedule"] = "@every 1s";
  job["starts_at"] = format_unix_time(start);
  save_jobs(server, 0, count, [&job](int) { return job; });
  return std::max(start, whole_second_in(0));
}

LoadResult measure_creation(const ServerProcess& server, const std::string& prefix, int clients,
                            double duration_s) {
  boost::json::object job = shell_job();
  const auto create_next = [&](std::uint64_t i) {
    job["name"] = prefix + std::to_string(i);
    return make_save_request(job);
  };
  LoadResult result = run_load({server.port(), clients, kCreationLimit, duration_s, create_next});
  if (result.errors > 0) note("errors while creating: " + result.first_error);
  return result;
}

RunTotals read_run_totals(const ServerProcess& server) {
  // Two days, because a measurement can cross midnight.
  const std::string body = fetch(server.port(), make_get("/v1/stats?days=2"));
  if (body.empty()) fatal("cannot read /v1/stats");
  const boost::json::value response = boost::json::parse(body);
  RunTotals totals;
  for (const boost::json::value& day : response.at("stats").as_array()) {
    totals.succeeded += day.at("success_count").to_number<double>();
    totals.failed += day.at("failed_count").to_number<double>();
  }
  return totals;
}

RunCost measure_run_cost(const ServerProcess& server, std::int64_t start, double duration_s) {
  const double from = static_cast<double>(start) + kWarmUpSeconds;
  wait_until_time(from);
  const Usage before = read_usage(server);
  wait_until_time(from + duration_s);
  const Usage after = read_usage(server);
  const double runs = after.runs.succeeded - before.runs.succeeded;
  const double failed = after.runs.failed - before.runs.failed;
  if (failed > 0)
    note(format_figure(failed) + " runs failed and are not counted: " + find_failure(server));
  if (runs <= 0) fatal("no run succeeded during the measurement");
  return {runs / (after.at - before.at), (after.cpu_seconds - before.cpu_seconds) / runs * 1e6,
          (after.written_bytes - before.written_bytes) / runs,
          (after.main_thread_seconds - before.main_thread_seconds) / runs * 1e6,
          (after.raft_thread_seconds - before.raft_thread_seconds) / runs * 1e6};
}

}  // namespace dkron::bench
