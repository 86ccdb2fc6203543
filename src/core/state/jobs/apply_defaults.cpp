// Gives stored jobs the defaults of version 12. It is no edit: their history and times stay.
#include "core/state/jobs/rules.h"
#include "core/state/pools/rules.h"
#include "core/state/runs/slot_waits.h"
#include "storage/store/keys.h"

namespace dkron::state {

Result<void> store_first_timezone(Txn& txn, const std::string& timezone) {
  if (timezone.empty()) return {};
  DK_ASSIGN(auto cluster, txn.cluster());
  if (!cluster.timezone().empty()) return {};
  cluster.set_timezone(timezone);
  txn.put(store::keys::kCluster, cluster);
  return {};
}

Result<Outcome> apply_adopt_defaults(Txn& txn, const store::AdoptDefaultsCommand& command) {
  DK_TRY(store_first_timezone(txn, command.cluster_timezone()));
  for (const store::AdoptDefaultsCommand::Job& adopted : command.jobs()) {
    DK_ASSIGN(auto found, txn.find_job(adopted.uid()));
    if (!found || found->definition.revision() != adopted.revision() ||
        found->definition.has_version12_defaults())
      continue;
    store::JobDefinition definition = found->definition;
    definition.set_has_version12_defaults(true);
    definition.set_revision(txn.index());
    if (!adopted.nodes().empty()) definition.set_nodes(adopted.nodes());
    if (!adopted.pipefail().empty())
      (*definition.mutable_executor_config()->mutable_entries())["pipefail"] = adopted.pipefail();
    definition.set_cluster_timezone(adopted.cluster_timezone());
    definition.set_dropped_setting(adopted.dropped_setting());
    definition.set_default_window_ns(adopted.default_window_ns());
    txn.put_job(definition, &found->state);
    DK_TRY(update_waiting(txn, found->definition, definition, found->state));
  }
  return Outcome{};
}

}  // namespace dkron::state
