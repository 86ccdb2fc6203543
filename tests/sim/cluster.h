// Cluster: the servers and agents of one seed, with their disks, their clocks and their network.
//
// It starts and crashes servers, and keeps the Raft configuration as it is wanted. What happens to
// it is up to Simulation, and to the parts of the world (world/parts.h).
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "scenario.h"
#include "sim_server.h"
#include "summary.h"
#include "witness.h"

namespace dkron::sim {

class Cluster {
 public:
  // A machine for a server; lives of its process come and go.
  struct Seat {
    Seat(std::string own_name, SimTime& time, Random& random)
        : name(std::move(own_name)), clock(time), disk(time, random) {}
    std::string name;
    SimClock clock;
    SimDisk disk;
    std::unique_ptr<store::MemoryStore> store = std::make_unique<store::MemoryStore>();
    std::unique_ptr<SimServer> server;
    Witness* witness = nullptr;    // Of the log that its disk belongs to.
    bool is_wanted = true;         // In the group.
    std::uint64_t ordered_by = 0;  // Life of the leader that is changing its place there.
  };

 protected:
  Cluster(std::uint64_t seed, const std::function<Scenario(Random&)>& draw);
  ~Cluster() { end_servers(); }

  // Starts all servers, and returns when they are in the Raft configuration and have a leader.
  void form();
  void start_server(Seat& seat);
  void crash_server(Seat& seat);
  // A derived class calls it first if its members are in use by servers.
  void end_servers();
  SimServer* find_leader(const std::string& node = "") const;
  SimServer* find_office() const;
  SimServer* find_server(const std::string& name) const;

  // operator.cpp
  void keep_group();
  void change_group(SimServer& leader, Seat& seat);
  bool is_group_complete() const;

  SimTime time_;
  SeededRandom random_;
  const Scenario scenario_;
  Faults faults_;
  SimNetwork network_;
  std::deque<Witness> witnesses_;  // One for each log. A recovery begins another.
  SimClock node_clock_;
  Fleet fleet_;
  std::vector<std::unique_ptr<Seat>> seats_;
  std::uint64_t lives_ = 0;
  Summary summary_;
};

}  // namespace dkron::sim
