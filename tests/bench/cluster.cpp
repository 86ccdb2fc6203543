#include "cluster.h"

#include <unistd.h>

#include <utility>

#include "polling.h"

namespace dkron::bench {

Cluster::Cluster(std::string binary, Options options)
    : binary_(std::move(binary)), options_(std::move(options)) {
  for (int i = 1; i <= size(); ++i) server_ips_.push_back(ip_of(i));
  for (int i = 0; i < size(); ++i) {
    const ServerProcess::Place place{"s" + std::to_string(i + 1), server_ips_[i], true, size(),
                                     server_ips_};
    servers_.push_back(std::make_unique<ServerProcess>(binary_, place, options_.arguments));
  }
  wait_leader();
}

Cluster::~Cluster() {
  for (const auto& server : servers_) server->kill();
  for (const auto& agent : agents_) agent->kill();
}

const ServerProcess& Cluster::add_agent(std::vector<std::string> arguments) {
  const int number = static_cast<int>(agents_.size()) + 1;
  const ServerProcess::Place place{"a" + std::to_string(number), ip_of(size() + number), false, 0,
                                   server_ips_};
  arguments.insert(arguments.begin(), options_.arguments.begin(), options_.arguments.end());
  agents_.push_back(std::make_unique<ServerProcess>(binary_, place, std::move(arguments)));
  wait_members(0, 30);
  return *agents_.back();
}

int Cluster::wait_leader(int dead) const {
  int index = -1;
  wait_until("the cluster has a leader", 30, 0.005, [&] {
    index = find_leader(dead);
    return index >= 0 && index != dead;
  });
  return index;
}

double Cluster::wait_members(int others, double timeout_s) {
  const std::string all = std::to_string(size() + static_cast<int>(agents_.size()) + others);
  const ServerProcess& server = leader();
  return wait_until("the cluster has " + all + " members", timeout_s, 0.1,
                    [&] { return fetch_field(server, "/v1", "members") == all; });
}

// The addresses depend on the process ID, so that two benchmarks rarely use the same ones.
std::string Cluster::network() const {
  return "127." + std::to_string(100 + 50 * options_.network + ::getpid() % 50) + ".";
}

std::string Cluster::ip_of(int number) const {
  return network() + std::to_string(::getpid() / 50 % 100) + "." + std::to_string(number);
}

int Cluster::find_leader(int dead) const {
  std::string agreed;
  for (int i = 0; i < size(); ++i) {
    if (i == dead) continue;
    const std::string name = fetch_field(*servers_[i], "/health/ready", "leader");
    if (name.size() != 2 || (!agreed.empty() && name != agreed)) return -1;
    agreed = name;
  }
  return agreed.empty() ? -1 : agreed[1] - '1';
}

}  // namespace dkron::bench
