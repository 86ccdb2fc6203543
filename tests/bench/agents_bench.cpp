// A thousand agents: how long they take to become members, what they cost the leader, and how fast
// it has them run jobs. And what one real agent needs.
#include <string>

#include "benches.h"
#include "cluster.h"
#include "fleet_cluster.h"
#include "job_load.h"
#include "report.h"
#include "server_process.h"

namespace dkron::bench {
namespace {

constexpr double kQuietSeconds = 30;
constexpr double kMeasureSeconds = 20;

void report_agent(const std::string& when, const ServerProcess& agent) {
  report("agent " + when + ": resident", agent.resident_mb(), "MB", 35, -1);
  report("agent " + when + ": anonymous part", agent.anonymous_mb(), "MB", 12, -1);
}

void measure_idle(const ServerProcess& leader) {
  wait_seconds(kQuietSeconds);
  const double before = leader.cpu_seconds();
  wait_seconds(kMeasureSeconds);
  const double share = (leader.cpu_seconds() - before) / kMeasureSeconds;
  report("1,000 agents: leader, idle, CPU", share * 100, "%", 0, 0);
  report("1,000 agents: leader, idle, resident", leader.resident_mb(), "MB", 0, 0);
}

void measure_rate(FleetCluster& fleet) {
  const RunCost cost = fleet.measure_single_runs(kMeasureSeconds);
  report("1,000 agents: runs on one node each", cost.rate, "/s", 0, 0);
  report("1,000 agents: leader's CPU meanwhile", cost.cpu_us * cost.rate / 1e4, "%", 0, 0);
  report("1,000 agents: leader's resident memory then", fleet.leader().resident_mb(), "MB", 0, 0);
}

}  // namespace

void bench_agents(const BenchOptions& options) {
  FleetCluster fleet(options.server, 0);
  const ServerProcess& real = fleet.cluster().add_agent({});
  wait_seconds(5);
  report_agent("of a small cluster", real);

  report("1,000 agents: until the leader knows all", fleet.join_agents(), "s", 0, 0);
  measure_idle(fleet.leader());
  report_agent("among 1,000 others", real);
  for (const std::string name : {"first", "second"}) {
    report("1,000 agents: the " + name + " job on all, from due to recorded",
           fleet.measure_job_on_all(), "s", 0, 0);
  }
  measure_rate(fleet);
}

}  // namespace dkron::bench
