// ServerRescue: saves a server's state when its data directory is lost, and reports a loss after
// the next start. Main loop's thread.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "agent/core.h"
#include "agent/directories/rescue_directory.h"
#include "agent/health/sampled.h"
#include "roles/server/replica.h"

namespace dkron::agent {

class ServerRescue {
 public:
  explicit ServerRescue(Core& core);

  // To be called before the replica creates its files, unless the server was reset on purpose.
  void check_empty_start();
  // From now on, a loss saves the state of `replica`.
  void guard(server::Replica& replica);
  cluster::Findings findings() const;

 private:
  // Ends the process without closing Raft and the store: they would finish their files by name, in
  // whichever directory has taken the place of theirs.
  [[noreturn]] void save_and_exit(server::Replica& replica) const;
  void on_applied(const server::Replica& replica, bool is_restored);

  Core& core_;
  const Path empty_mark_;  // Exists from an empty start until the data is back, or is given up.
  UniqueFd lock_;          // Keeps systemd-tmpfiles out of the default directory.
  std::vector<RescueDirectory> directories_;  // The preferred one is first.
  std::vector<Path> snapshots_;
  std::optional<std::uint64_t> lost_cluster_;
  std::optional<Sampled<std::vector<Path>>> deleted_;  // Of the mark and the snapshots.
  bool has_recorded_ = false;
};

}  // namespace dkron::agent
