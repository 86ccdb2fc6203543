#include "failover.h"

#include <cstdlib>

#include "job_load.h"
#include "polling.h"

namespace dkron::bench {
namespace {

// Gives the server that was restarted last the time to catch up.
constexpr double kCatchUpSeconds = 0.5;

// In Unix seconds. Zero if no run has started after `since`.
double find_first_start(const ServerProcess& server, double since) {
  double first = 0;
  for (const boost::json::value& row : fetch_list(server, "/v1/jobs/tick/executions")) {
    // The ID begins with the start time in nanoseconds.
    const double at = std::strtod(row.at("id").as_string().c_str(), nullptr) / 1e9;
    if (at > since && (first == 0 || at < first)) first = at;
  }
  return first;
}

}  // namespace

void create_tick_job(Cluster& cluster) {
  boost::json::object job = shell_job();
  job["name"] = "tick";
  job["schedule"] = "@every 1s";
  job["keep_executions"] = 30;  // Keeps the polling cheap.
  job["missed_runs"] = {{"policy", "all"}, {"window", "60s"}};
  save_job(cluster.leader(), job);
}

double measure_failover(Cluster& cluster, double phase) {
  cluster.wait_leader();
  wait_until_time(static_cast<double>(whole_second_in(kCatchUpSeconds - phase)) + phase);
  const int leader = cluster.wait_leader();
  const double killed = now_seconds();
  cluster[leader].kill();
  const ServerProcess& successor = cluster[cluster.wait_leader(leader)];
  double started = 0;
  wait_until("a run starts after the failover", 30, 0.02, [&] {
    started = find_first_start(successor, killed);
    return started > 0;
  });
  cluster[leader].revive();
  return started - killed;
}

}  // namespace dkron::bench
