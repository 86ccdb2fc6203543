// ManagedNode: puts a node's managed credentials to use in its TLS, its gossip, its tags and its
// vault, whenever they change. Main loop's thread.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "coordination/cluster/health/finding.h"
#include "coordination/trust/syncer.h"
#include "lib/net/port.h"

namespace dkron::agent {

class Core;

class ManagedNode {
 public:
  explicit ManagedNode(Core& core);
  Result<void> open();
  void reload(const config::Config& config);

  trust::Keeper& keeper() { return keeper_; }
  const trust::Syncer& syncer() const { return syncer_; }
  store::ServerAddress address() const;
  std::vector<std::string> gossip_keys() const;
  // Replaces the configured tags with those that count, and adds the digest.
  void bind_tags(gossip::Tags* tags) const;
  cluster::Findings findings() const;

  // Set while this node serves enrollments.
  net::EnrollmentChain enrollment_chain;
  net::Port::Handler accept_enrollment;

 private:
  void on_change(const trust::View& before);
  Result<void> apply();
  void check();
  void advertise();

  Core& core_;
  trust::Keeper keeper_;
  trust::Syncer syncer_;
  std::string applied_digest_;
  std::string error_;  // Of apply().
  gossip::Tags advertised_;
  std::unique_ptr<Timer> timer_;
};

}  // namespace dkron::agent
