// make_cluster: an archive as the beginning of a new cluster of one server, without any server at
// hand.
//
// The cluster has an id of its own, so nobody of the old one takes it for theirs. Blocks on the
// disk.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "core/archive/archive.h"
#include "lib/base/clock.h"

namespace dkron::archive {

enum class Jobs { AsTheyWere, Disabled };

// Fills a new directory with raft/, store/ and identity.json, and gives the cluster's id.
// With `paused_by`, the scheduler starts paused.
Result<std::uint64_t> make_cluster(const Path& archive, const Path& directory,
                                   const std::string& node_name, const Clock& clock, Jobs jobs,
                                   const std::optional<std::string>& paused_by = {});

struct SecuredCluster {
  Path archive;  // Empty: the cluster starts without data.
  std::string node_name;
  std::string rpc_address;
  std::string token_secret;  // Of a new management token, which counts as the ACL bootstrap.
  std::string by;
  bool is_paused = false;
};
// As make_cluster(), but at the highest cluster version.
Result<void> make_secured_cluster(const SecuredCluster& cluster, const Path& directory,
                                  const Clock& clock);

}  // namespace dkron::archive
