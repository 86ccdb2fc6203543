// FleetCluster: three servers with an AgentFleet of 1,000, and the measurements on them.
#pragma once

#include <memory>
#include <string>

#include "cluster.h"
#include "job_load.h"

namespace dkron::bench {

class AgentFleet;

class FleetCluster {
 public:
  // Starts only the servers. `network` is that of Cluster::Options.
  FleetCluster(const std::string& binary, int network);
  ~FleetCluster();

  // Starts the agents. Returns the seconds until the leader sees all of them alive.
  double join_agents();

  // Runs a new job on all agents. Returns the seconds from its scheduled time until the leader has
  // recorded all results.
  double measure_job_on_all();

  // The leader's cost with 2,000 runs due per second, each on one agent. Afterwards, it stops the
  // load and waits until the cluster is idle.
  RunCost measure_single_runs(double duration_s);

  Cluster& cluster() { return cluster_; }
  ServerProcess& leader() { return cluster_.leader(); }

 private:
  Cluster cluster_;
  std::unique_ptr<AgentFleet> fleet_;
  int jobs_on_all_ = 0;
};

}  // namespace dkron::bench
