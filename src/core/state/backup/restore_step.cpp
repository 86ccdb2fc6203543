#include "core/state/backup/restore_step.h"

#include "storage/store/keys.h"
#include "storage/store/row_bytes.h"

namespace dkron::state {

Requirement requirement_of(const RestoreStep& step) {
  std::string_view rest = step.rows;
  std::string_view key;
  std::string_view value;
  Requirement highest;
  while (!rest.empty() && store::take_row(&rest, &key, &value)) {
    store::ClusterState cluster;
    if (key == store::keys::kCluster &&
        cluster.ParseFromArray(value.data(), static_cast<int>(value.size()))) {
      highest.raise_to({cluster_version_of(cluster), "restoring this snapshot"});
    }
  }
  return highest;
}

}  // namespace dkron::state
