// FleetCluster: three servers with an AgentFleet, and the measurements on them.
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
  FleetCluster(const std::string& binary, int network, int agents = 1'000);
  ~FleetCluster();

  // Starts the agents. Returns the seconds until the leader knows all of them.
  double join_agents();

  // Runs a new job on all agents. Returns the seconds from its scheduled time until the leader has
  // recorded all results. A run that leaves out an agent is repeated a few times, with a note.
  double measure_job_on_all();

  // The leader's cost with `jobs` runs due per second, each on one agent. Afterwards, it stops the
  // load and waits until the cluster is idle.
  RunCost measure_single_runs(double duration_s, int jobs = 2'000);

  Cluster& cluster() { return cluster_; }
  ServerProcess& leader() { return cluster_.leader(); }

 private:
  void wait_for_failed_agents();
  void note_suspicions();

  Cluster cluster_;
  int agents_;
  std::unique_ptr<AgentFleet> fleet_;
  int jobs_on_all_ = 0;
  long noted_gossip_events_ = 0;
};

}  // namespace dkron::bench
