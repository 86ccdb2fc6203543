// ManagedServer: connects the parts of a server that admit nodes, and applies its replica's node
// registry to the members. Main loop's thread.
#pragma once

#include <string>

#include "agent/core.h"
#include "coordination/trust/reconciler.h"
#include "coordination/trust/registrar.h"
#include "roles/server/replica.h"

namespace dkron::agent {

class ManagedServer {
 public:
  ManagedServer(Core& core, server::Replica& replica, state::Control& control,
                trust::Reconciler::HandOver hand_over);
  Result<void> open();

  trust::Authority& authority() { return authority_; }
  cluster::Findings findings() const;

 private:
  cluster::Admission admit(const std::string& name, gossip::Tags* tags);
  void on_change(const state::Change& change);
  void review_all();

  Core& core_;
  server::Replica& replica_;
  state::Registry registry_;
  trust::Authority authority_;
  trust::Registrar registrar_;
  trust::Reconciler reconciler_;
};

}  // namespace dkron::agent
