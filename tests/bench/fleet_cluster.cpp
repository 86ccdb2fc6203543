#include "fleet_cluster.h"

#include <cstdlib>
#include <utility>

#include "agent_fleet.h"
#include "child_process.h"
#include "lib/base/log.h"
#include "lib/base/open_files.h"
#include "polling.h"
#include "report.h"

namespace dkron::bench {
namespace {

constexpr int kJobOnAllAttempts = 3;
constexpr double kJobOnAllQuietSeconds = 5;
constexpr double kRejoinTimeoutSeconds = 60;
constexpr double kJoinTimeoutSeconds = 600;

boost::json::object fleet_job(const char* tag_value) {
  boost::json::object job = shell_job();
  job["tags"].emplace_object()["fleet"] = tag_value;
  return job;
}

struct FleetRun {
  int successes = 0;
  double seconds = 0;  // From the scheduled time until the last success.
};

FleetRun run_on_fleet(const ServerProcess& server, const std::string& name, int agents) {
  const std::int64_t due = whole_second_in(0.4);
  boost::json::object job = fleet_job("yes");
  job["name"] = name;
  job["schedule"] = "@at " + format_unix_time(due);
  job["keep_executions"] = 2 * agents;
  save_job(server, job);
  wait_until_time(static_cast<double>(due));
  Progress successes;
  try_wait_until(120, 0.005, [&] {
    const std::string count = fetch_field(server, "/v1/jobs/" + name, "success_count");
    successes.update(std::strtod(count.c_str(), nullptr));
    return successes.count >= agents ||
           (successes.count > 0 && successes.quiet_seconds() > kJobOnAllQuietSeconds);
  });
  return {static_cast<int>(successes.count), successes.changed_at - static_cast<double>(due)};
}

// The value of a counter without labels, or 0 if it is absent.
long parse_counter(const std::string& metrics, const std::string& name) {
  const std::string key = "\n" + name + " ";
  const auto at = metrics.find(key);
  return at == std::string::npos ? 0 : std::strtol(metrics.c_str() + at + key.size(), nullptr, 10);
}

}  // namespace

FleetCluster::FleetCluster(const std::string& binary, int network, int agents)
    : cluster_(binary, {3, network, {"--profile=lan", "--enable-prometheus"}}), agents_(agents) {}

FleetCluster::~FleetCluster() = default;

double FleetCluster::join_agents() {
  log::set_level(log::Level::Error);
  raise_open_files_limit();  // Each agent has several sockets in this process.
  AgentFleet::Options options;
  options.count = agents_;
  options.network = cluster_.network();
  options.servers = cluster_.server_ips();
  fleet_ = std::make_unique<AgentFleet>(std::move(options));
  return cluster_.wait_members(agents_, kJoinTimeoutSeconds);
}

double FleetCluster::measure_job_on_all() {
  FleetRun run;
  for (int attempt = 0; attempt < kJobOnAllAttempts; ++attempt) {
    wait_for_failed_agents();
    run = run_on_fleet(leader(), "all-" + std::to_string(++jobs_on_all_), agents_);
    if (run.successes >= agents_) return run.seconds;
    note("fleet: a job succeeded on only " + std::to_string(run.successes) + " agents");
  }
  if (run.successes == 0) fatal("a job succeeded on no agent");
  note("fleet: no attempt reached all agents, so the last one counts");
  return run.seconds;
}

RunCost FleetCluster::measure_single_runs(double duration_s, int jobs) {
  const ServerProcess& server = leader();
  const std::int64_t start = start_every_second(server, jobs, fleet_job("yes:1"));
  const RunCost cost = measure_run_cost(server, start, duration_s);
  save_jobs(server, 0, jobs, [](int) { return fleet_job("yes:1"); });
  double recorded = 0;
  wait_until("the last runs have finished", 120, 0.5, [&] {
    const double before = std::exchange(recorded, read_run_totals(server).succeeded);
    return recorded == before;
  });
  note_suspicions();
  return cost;
}

// A job skips the agents that the leader considers failed.
void FleetCluster::wait_for_failed_agents() {
  const auto are_all_alive = [this] { return fetch_field(leader(), "/v1", "failed") == "0"; };
  if (are_all_alive()) return;
  note(try_wait_until(kRejoinTimeoutSeconds, 0.1, are_all_alive)
           ? "fleet: gossip declared an agent failed, and it has rejoined"
           : "fleet: gossip declared an agent failed; continuing without it");
}

void FleetCluster::note_suspicions() {
  const std::string metrics = fetch(leader().port(), make_get("/metrics"));
  const long suspicions = parse_counter(metrics, "dkron_gossip_suspicions_total");
  const long failures = parse_counter(metrics, "dkron_gossip_deaths_total");
  if (suspicions + failures == noted_gossip_events_) return;
  noted_gossip_events_ = suspicions + failures;
  note("fleet: so far, the leader has seen " + std::to_string(suspicions) +
       " gossip suspicions and " + std::to_string(failures) + " declared failures");
}

}  // namespace dkron::bench
