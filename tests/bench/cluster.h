// Cluster: servers and agents of one build, each a process with its own loopback address.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "server_process.h"

namespace dkron::bench {

class Cluster {
 public:
  struct Options {
    int servers = 3;
    int network = 0;                     // 0 or 1. Clusters that run at the same time must differ.
    std::vector<std::string> arguments;  // For every node.
  };

  // Waits until the servers have a leader.
  Cluster(std::string binary, Options options);
  ~Cluster();  // Kills all nodes.

  // Starts an agent and waits until it is a member.
  const ServerProcess& add_agent(std::vector<std::string> arguments);

  // The index of the leader on which all servers except `dead` agree.
  int wait_leader(int dead = -1) const;
  // Waits until the leader knows all nodes and `others` more members. Returns the seconds.
  double wait_members(int others, double timeout_s);

  ServerProcess& leader() { return *servers_[wait_leader()]; }
  ServerProcess& operator[](int index) { return *servers_[index]; }
  int size() const { return options_.servers; }
  const std::vector<std::string>& server_ips() const { return server_ips_; }
  // "127.x.". The nodes use addresses below 127.x.100.0.
  std::string network() const;

 private:
  std::string ip_of(int number) const;
  int find_leader(int dead) const;

  std::string binary_;
  Options options_;
  std::vector<std::string> server_ips_;
  std::vector<std::unique_ptr<ServerProcess>> servers_;
  std::vector<std::unique_ptr<ServerProcess>> agents_;
};

}  // namespace dkron::bench
