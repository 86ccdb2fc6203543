// The assessment behind GET /v1/cluster/health, `dkron status` and the metrics. Pure functions.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "coordination/cluster/health/finding.h"
#include "coordination/cluster/health/machine_load.h"
#include "core/archive/continuous/status.h"
#include "domain/model/raft_servers.h"
#include "lib/base/time.h"

namespace dkron::cluster {

inline constexpr std::size_t kFindingsPerCode = 50;

struct RegionStatus;

struct ServerPlacement {
  std::string datacenter{};
  bool is_witness = false;
  std::uint32_t leader_priority = 0;
};

struct ClusterFacts {
  model::RaftConfiguration peers{};
  std::optional<Finding> no_leader{};  // The reason, if the responding server knows no leader.
  Findings reported{};                 // By all nodes.
  std::map<std::string, std::string> server_versions{};
  std::map<std::string, ServerPlacement> server_placements{};
  std::set<std::string> dkron4_servers{};
  std::set<std::string> failed_agents{};
  std::optional<Instant> last_snapshot{};        // On the server that responds.
  std::optional<std::string> scheduler_pause{};  // "since TIME by CLIENT".
  bool is_read_only = false;
  std::set<std::string> drained_nodes{};
  std::vector<std::string> fenced_servers{};  // That the cluster has recorded.
  std::shared_ptr<const RegionStatus> regions{};
  std::optional<archive::BackupStatus> backup{};
  MachineLoads loads{};
  Findings advice{};  // Only for the attention list, because scripts count the warnings.
};

struct ServerHealth {
  std::string name;
  std::string status;  // The gossip status, "unreachable", "stuck", "fenced" or "unknown".
  bool is_voter = false;
  std::optional<std::uint64_t> lag_entries{};
  std::string version{};
  ServerPlacement placement{};
};

struct SiteHealth {
  std::string name;
  std::size_t voters = 0;
  bool can_be_lost = false;
};

struct ClusterHealth {
  enum class Status : std::uint8_t { Healthy, Degraded, NoLeader };
  Status status = Status::Healthy;
  std::string leader;
  std::size_t failure_tolerance = 0;
  std::vector<ServerHealth> servers;
  std::vector<SiteHealth> sites;
  Findings findings;  // The most severe first.
};

// How many more voters can fail before quorum is lost.
std::size_t failure_tolerance(std::size_t voters, std::size_t reachable_voters);

bool has_finding(const Findings& findings, KnownCode code, const std::string& node);

// Sorts them, and keeps the first of those that say the same. Beyond kFindingsPerCode, one finding
// without a node counts the rest.
Findings condense(Findings findings);

ClusterHealth assess_cluster(const ClusterFacts& facts);

}  // namespace dkron::cluster
