// The cluster version and what each node supports, as the API reports them. Plain values.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace dkron::model {

struct NodeVersion {
  std::string name;
  bool is_server = false;
  bool is_alive = false;
  std::uint64_t max_cluster_version = 0;  // 0: the node has not been seen.
  std::string version{};                  // Of its program.
};

struct ClusterVersions {
  std::uint64_t committed = 0;
  std::uint64_t supported = 0;  // By the server that responds.
  std::vector<NodeVersion> nodes{};
};

}  // namespace dkron::model
