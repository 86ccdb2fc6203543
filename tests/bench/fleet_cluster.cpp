#include "fleet_cluster.h"

#include <cstdlib>
#include <utility>

#include "agent_fleet.h"
#include "lib/base/log.h"
#include "lib/base/open_files.h"
#include "polling.h"

namespace dkron::bench {
namespace {

constexpr int kFleetAgents = 1'000;
constexpr int kSingleRunJobs = 2'000;
constexpr double kJoinTimeoutSeconds = 600;

boost::json::object fleet_job(const char* tag_value) {
  boost::json::object job = shell_job();
  job["tags"].emplace_object()["fleet"] = tag_value;
  return job;
}

}  // namespace

FleetCluster::FleetCluster(const std::string& binary, int network)
    : cluster_(binary, {3, network, {"--profile=lan"}}) {}

FleetCluster::~FleetCluster() = default;

double FleetCluster::join_agents() {
  log::set_level(log::Level::Error);
  raise_open_files_limit();  // Each agent has several sockets in this process.
  AgentFleet::Options options;
  options.count = kFleetAgents;
  options.network = cluster_.network();
  options.servers = cluster_.server_ips();
  fleet_ = std::make_unique<AgentFleet>(std::move(options));
  return cluster_.wait_members(kFleetAgents, kJoinTimeoutSeconds);
}

double FleetCluster::measure_job_on_all() {
  // The job would skip an agent that the leader considers failed.
  cluster_.wait_members(kFleetAgents, kJoinTimeoutSeconds);
  const ServerProcess& server = leader();
  const std::string name = "all-" + std::to_string(++jobs_on_all_);
  const std::int64_t due = whole_second_in(0.4);
  boost::json::object job = fleet_job("yes");
  job["name"] = name;
  job["schedule"] = "@at " + format_unix_time(due);
  job["keep_executions"] = 2 * kFleetAgents;
  save_job(server, job);
  wait_until_time(static_cast<double>(due));
  wait_until("a job has run on all agents", 120, 0.005, [&] {
    const std::string count = fetch_field(server, "/v1/jobs/" + name, "success_count");
    return std::strtol(count.c_str(), nullptr, 10) >= kFleetAgents;
  });
  return now_seconds() - static_cast<double>(due);
}

RunCost FleetCluster::measure_single_runs(double duration_s) {
  const ServerProcess& server = leader();
  const std::int64_t start = start_every_second(server, kSingleRunJobs, fleet_job("yes:1"));
  const RunCost cost = measure_run_cost(server, start, duration_s);
  save_jobs(server, 0, kSingleRunJobs, [](int) { return fleet_job("yes:1"); });
  double recorded = 0;
  wait_until("the last runs have finished", 120, 0.5, [&] {
    const double before = std::exchange(recorded, read_run_totals(server).succeeded);
    return recorded == before;
  });
  return cost;
}

}  // namespace dkron::bench
