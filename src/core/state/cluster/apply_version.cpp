// Raising the cluster version; see features.h.
#include "core/state/applier.h"
#include "storage/store/keys.h"

namespace dkron::state {

Result<raft::Outcome> Applier::set_cluster_version(const store::SetClusterVersionCommand& command) {
  auto state = cluster();
  if (!state) return fail(state.error());
  if (command.version() <= cluster_version_of(*state)) return Outcome{};
  // The other servers apply the following entries by rules that this one does not know.
  if (auto supported = check_supported(command.version()); !supported)
    return fail(supported.error());
  state->set_cluster_version(command.version());
  put(std::string(store::keys::kCluster), *state);
  changes_.emplace_back(ClusterVersionRaised{command.version()});
  return Outcome{};
}

}  // namespace dkron::state
