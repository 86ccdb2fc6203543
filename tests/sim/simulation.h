// Simulation: one seed's history: a cluster, its clients and its troubles, then calm and the
// checks.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "administrator.h"
#include "client.h"
#include "scenario.h"
#include "sim_server.h"
#include "summary.h"
#include "witness.h"

namespace dkron::sim {

class Simulation {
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
  // A machine for a server; lives of its process come and go.
  struct Seat {
    Seat(std::string own_name, SimTime& time, Random& random)
        : name(std::move(own_name)), clock(time), disk(time, random) {}
    std::string name;
    SimClock clock;
    SimDisk disk;
    store::MemoryStore store;
    std::unique_ptr<SimServer> server;
    bool is_wanted = true;         // In the group.
    std::uint64_t ordered_by = 0;  // Life of the leader that is changing its place there.
  };

  // simulation.cpp
  void start_server(Seat& seat);
  void crash_server(Seat& seat);
  SimServer* find_leader(const std::string& node = "") const;
  SimServer* find_office() const;
  SimServer* find_server(const std::string& name) const;
  void be_client();
  void administer();
  void wait_for_backfills();
  void summarise();
  void disable_jobs();
  void check_end();
  void check_index(const SimServer& server) const;

  // operator.cpp
  void keep_group();
  void change_group(SimServer& leader, Seat& seat);
  bool is_group_complete() const;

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

  SimTime time_;
  SeededRandom random_;
  const Duration troubled_;
  const Scenario scenario_;
  Faults faults_;
  SimNetwork network_;
  Witness witness_;
  SimClock node_clock_;
  Fleet fleet_;
  Client client_;
  Administrator administrator_;
  std::vector<std::unique_ptr<Seat>> seats_;
  std::uint64_t lives_ = 0;
  bool is_troubled_ = true;
  Summary summary_;
};

}  // namespace dkron::sim
