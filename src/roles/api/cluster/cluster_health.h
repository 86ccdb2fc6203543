// The assessment behind GET /v1/cluster/health and `dkron status`. Pure functions.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "domain/model/cluster_version.h"
#include "domain/model/member.h"
#include "domain/model/raft_servers.h"
#include "lib/base/time.h"

namespace dkron::api {

// A server that the leader has not heard from for this long is down, whatever gossip reports.
inline constexpr Duration kServerSilenceLimit = seconds(5);

struct ClusterFacts {
  model::RaftConfiguration peers{};
  std::vector<model::Member> members{};
  model::ClusterVersions versions{};
  // The automatic snapshots of the server that responds.
  std::optional<Instant> last_snapshot{};
  bool are_snapshots_failing = false;
  std::optional<std::string> scheduler_pause{};  // "since TIME by CLIENT".
  std::set<std::string> drained_nodes{};
  bool is_fenced = false;                        // The server that responds.
  std::vector<std::string> fenced_servers{};     // That the cluster has recorded.
  std::vector<std::string> security_warnings{};  // About the server that responds.
  bool are_snapshots_only_local = false;
};

struct ServerHealth {
  std::string name;
  std::string status;  // The gossip status, "unreachable", "fenced" or "unknown".
  bool is_voter = false;
  std::optional<std::uint64_t> lag_entries{};
  std::string version{};
};

struct ClusterHealth {
  enum class Status : std::uint8_t { Healthy, Degraded, NoLeader };
  Status status = Status::Healthy;
  std::string leader;
  std::size_t failure_tolerance = 0;
  std::vector<ServerHealth> servers;
  std::vector<std::string> issues;    // Why the status is not Healthy.
  std::vector<std::string> warnings;  // Advice that does not affect the status.
};

// How many more voters can fail before quorum is lost.
std::size_t failure_tolerance(std::size_t voters, std::size_t reachable_voters);

ClusterHealth assess_cluster(const ClusterFacts& facts);

}  // namespace dkron::api
