// Reconciler: keeps a server's key set, the node registry and the Raft configuration in step, and
// on the leader advances rotations. It takes one step at a time, and derives each from the current
// state, so any server can continue after any interruption. Main loop's thread.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "coordination/trust/authority.h"
#include "domain/secrets/vault.h"

namespace dkron::trust {

class Reconciler {
 public:
  using HandOver = std::function<void(OnDone)>;
  Reconciler(const Authority& authority, const secrets::Vault& vault, HandOver hand_over);
  cluster::Findings findings() const;

 private:
  void schedule(Duration delay);
  // Each returns whether it has started a step.
  bool import_revocations();
  bool record_revocations();
  bool register_self();
  bool remove_raft_servers();
  bool advance_rotations();

  OnDone after_step();
  bool submit(state::Write write);

  const Authority& authority_;
  const Authority::Services& services_;
  const secrets::Vault& vault_;
  const HandOver hand_over_;
  std::string error_;
  int failures_ = 0;  // In a row.
  Duration registered_at_{0};
  std::unique_ptr<Timer> timer_;
};

}  // namespace dkron::trust
