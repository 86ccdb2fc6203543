#include "core/state/definitions/cluster_defaults.h"

#include "core/state/features.h"
#include "core/state/typed_rows.h"
#include "lib/base/try.h"
#include "storage/store/keys.h"

namespace dkron::state {

Result<model::ClusterDefaults> read_cluster_defaults(const store::Reader& reader,
                                                     const TimeZone& server_zone) {
  DK_ASSIGN(const auto cluster, read_message<store::ClusterState>(reader, store::keys::kCluster));
  if (cluster_version_of(cluster) < kSafeDefaultsVersion)
    return model::ClusterDefaults{.are_former = true};
  if (cluster.timezone().empty())
    return model::ClusterDefaults{.timezone = server_zone.portable_name()};
  return model::ClusterDefaults{.timezone = cluster.timezone(), .is_timezone_stored = true};
}

}  // namespace dkron::state
