// BootstrapServer: one incarnation of a server in the bootstrap simulation.
//
// It runs the program's Founder, BootstrapRelay and GroupKeeper over simulated Raft. Gossip is
// modelled: each server reads the tags of the others at random intervals. One thread.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>

#include "coordination/cluster/bootstrap_relay.h"
#include "coordination/cluster/founder.h"
#include "coordination/cluster/group_keeper.h"
#include "sim_raft.h"

namespace dkron::sim {

class BootstrapServer;

// What outlives the process of a server.
struct BootstrapHost {
  BootstrapHost(SimTime& time, Random& random);
  SimDisk disk;
  int expect = 0;
  int port = 6868;
  std::uint64_t directory_id = 0;
  Duration failure_noticed_at{0};
  std::unique_ptr<BootstrapServer> server;  // Null while it is down.
};

struct BootstrapWorld {
  explicit BootstrapWorld(std::uint64_t seed) : random(seed) {}
  SimTime time;
  SeededRandom random;
  SimClock clock{time};
  Faults faults;
  SimNetwork network{time, random};
  Duration rpc_delay{0};  // The longest, in each direction.
  Duration gossip_interval{0};
  std::function<void()> on_step;  // Called when a server receives a bootstrap request.
  std::map<std::string, BootstrapHost> hosts;
};

class BootstrapServer {
 public:
  BootstrapServer(BootstrapWorld& world, std::string name);
  ~BootstrapServer();

  SimRaft& raft() { return *raft_; }
  bool has_applied(const std::string& write) const;

 private:
  class Machine;
  class Client;

  SimRaft::Surroundings raft_surroundings();
  void on_raft_change();
  void read_tags(const std::string& name);
  gossip::Member member() const;

  BootstrapWorld& world_;
  const std::string name_;
  BootstrapHost& host_;
  SimLoop loop_;
  store::MemoryStore store_;  // Unused: the log stays too short for a snapshot.
  cluster::PeerTable peers_;
  std::map<std::string, gossip::Member> members_;
  std::unique_ptr<Machine> machine_;
  std::unique_ptr<Client> client_;
  std::unique_ptr<SimRaft> raft_;
  cluster::Founder founder_;
  cluster::BootstrapRelay relay_;
  cluster::GroupKeeper keeper_;
  bool is_leader_ = false;
};

}  // namespace dkron::sim
