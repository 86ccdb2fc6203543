// Simulation: one seed's history: a cluster, its clients and its troubles, then calm and the
// checks.
#pragma once

#include <cstdint>
#include <string>
#include <utility>

#include "administrator.h"
#include "client.h"
#include "cluster.h"

namespace dkron::sim {

class Simulation : Cluster {
 public:
  Simulation(std::uint64_t seed, Duration troubled, Layout layout);
  ~Simulation();
  void trace(std::string job, bool raft) {
    witness_.trace(std::move(job));
    witness_.trace_raft(raft);
  }
  void check_only(const std::string& promise) {
    if (!witness_.pipelines().check_only(promise)) witness_.start_promises().check_only(promise);
  }
  Summary run();

 private:
  // simulation.cpp
  void be_client();
  void administer();
  void wait_for_backfills();
  void summarise();
  void disable_jobs();
  void check_end();
  void check_index(const SimServer& server) const;

  // switches.cpp
  void keep_switching();
  void switch_region();
  void cut_sites();
  void wait_for_heartbeat();

  // site_losses.cpp
  void lose_sites();
  void lose_site();
  void check_contacts(SimServer& leader) const;
  void check_preferred_leader();

  // troubles.cpp
  void make_trouble();
  void trouble_servers(Seat& seat);
  void trouble_group(Seat& seat);
  void trouble_network(Seat& seat);
  void trouble_disk(Seat& seat);
  void trouble_clocks(Seat& seat);
  void trouble_nodes(std::size_t node);
  void crash_node(std::size_t node);
  void crash_for_a_while(Seat& seat);
  void stop_for_a_while(Seat& seat);
  void partition(Seat& seat);
  void step_clocks(Duration by);
  void end_troubles();

  const Duration troubled_;
  Witness& witness_ = witnesses_.front();
  Client client_;
  Administrator administrator_;
  bool is_troubled_ = true;
};

}  // namespace dkron::sim
