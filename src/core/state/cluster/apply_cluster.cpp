// The cluster's own record: its ID, its version (features.h), read-only mode and past recoveries.
#include "core/state/access/rules.h"
#include "core/state/cluster/rules.h"
#include "core/state/machine.h"
#include "core/state/subject.h"
#include "storage/store/keys.h"

namespace dkron::state {

Result<Outcome> apply_init_cluster(Txn& txn, const store::InitClusterCommand& command) {
  DK_ASSIGN(auto state, txn.cluster());
  if (state.cluster_id() == 0) {
    state.set_cluster_id(command.cluster_id());
    state.set_format_version(1);
    txn.put(store::keys::kCluster, state);
  }
  return Outcome{};
}

Result<Outcome> apply_record_recovery(Txn& txn, const store::RecordRecoveryCommand& command) {
  DK_ASSIGN(auto recoveries, txn.read<store::Recoveries>(store::keys::kRecoveries));
  *recoveries.add_list() = command.recovery();
  auto& list = *recoveries.mutable_list();
  if (list.size() > kRememberedRecoveries) list.erase(list.begin());
  txn.put(store::keys::kRecoveries, recoveries);
  DK_TRY(call_hooks(&Hooks::cluster_recovered, txn, command.recovery()));
  DK_TRY(recover_regions(txn, command.recovery()));
  return Outcome{};
}

Result<Outcome> apply_set_pause(Txn& txn, const store::SetPauseCommand& command) {
  DK_ASSIGN(auto state, txn.cluster());
  state.set_paused(command.paused());
  txn.put(store::keys::kCluster, state);
  txn.publish(PauseChanged{command.paused()});
  return Outcome{};
}

Result<Outcome> apply_set_cluster_version(Txn& txn,
                                          const store::SetClusterVersionCommand& command) {
  DK_ASSIGN(auto state, txn.cluster());
  if (command.version() <= cluster_version_of(state)) return Outcome{};
  // The other servers apply the following entries by rules that this one does not know.
  DK_TRY(check_supported(command.version()));
  state.set_cluster_version(command.version());
  txn.put(store::keys::kCluster, state);
  txn.publish(ClusterVersionRaised{command.version()});
  if (command.version() >= kSafeDefaultsVersion) DK_TRY(upgrade_policies(txn));
  return Outcome{};
}

}  // namespace dkron::state
