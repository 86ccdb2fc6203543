// The measure `dormant` of `compare`: restarts with ten million one-off jobs that are not due.
//
// DORMANT_JOBS=n sets another number.
#include <algorithm>
#include <cstdlib>

#include "child_process.h"
#include "dormant_jobs.h"
#include "job_load.h"
#include "measures.h"
#include "nginx.h"
#include "polling.h"
#include "report.h"

namespace dkron::bench {
namespace {

std::int64_t dormant_jobs() {
  const char* jobs = std::getenv("DORMANT_JOBS");
  return jobs != nullptr ? std::stoll(jobs) : 10'000'000;
}

void load_dormant_jobs(ServerProcess& server, boost::json::object job) {
  const std::int64_t earliest = whole_second_in(86'400);
  job["name"] = dormant_name(0);
  job["schedule"] = "@at " + format_unix_time(earliest);
  save_job(server, job);
  server.stop();
  note("dormant: writing " + std::to_string(dormant_jobs()) + " one-off jobs");
  copy_dormant_job(server, dormant_jobs(), earliest);
  note("dormant: waiting for the indexes and compactions");
  server.revive();
  wait_until_settled(server);
  if (fetch_field(server, "/v1/jobs/" + dormant_name(dormant_jobs() - 1), "name").empty())
    fatal("the server does not have the jobs that were written");
  job["name"] = "tick";
  job["schedule"] = "@every 1s";
  save_job(server, job);
  server.stop();
}

std::vector<double> time_dormant_restart(ServerProcess& server) {
  const Instant began = system_clock().wall();
  double slowest_s = 0;
  const auto seconds_until = [&](const char* what, const std::function<bool()>& condition) {
    wait_until(what, kDormantTimeoutSeconds, 0.01, [&] {
      const double asked_at = now_seconds();
      const bool holds = condition();
      slowest_s = std::max(slowest_s, now_seconds() - asked_at);
      return holds;
    });
    return to_seconds(system_clock().wall() - began);
  };
  server.revive();
  const double until_run = seconds_until("a job runs again", [&] {
    const auto success = parse_rfc3339(fetch_field(server, "/v1/jobs/tick", "last_success"));
    return success && *success > began;
  });
  const double until_ready = seconds_until("the server is ready", [&] {
    return fetch_field(server, "/health/ready", "status") == "ready";
  });
  const double memory_mb = server.peak_resident_mb();
  server.stop();
  return {until_run, until_ready, slowest_s * 1'000, memory_mb};
}

}  // namespace

void compare_dormant(const Comparison& comparison) {
  const Nginx nginx;
  std::vector<std::unique_ptr<ServerProcess>> servers;
  for (const Build& build : comparison.builds()) {
    servers.push_back(std::make_unique<ServerProcess>(build.binary));
    load_dormant_jobs(*servers.back(), nginx.job());
  }
  comparison.measure(
      {{"dormant: from a restart until a job has run (s)", Bound::AtMost, 3},
       {"dormant: until the server is ready (s)"},
       {"dormant: slowest response meanwhile (ms)"},
       {"dormant: peak memory (MB)", Bound::AtMost, 2'000}},
      [&servers](const Build& build, int) { return time_dormant_restart(*servers[build.index]); });
}

}  // namespace dkron::bench
