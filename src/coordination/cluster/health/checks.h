// The checks that a node applies to itself, and reports to the servers. Pure functions.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "coordination/cluster/health/finding.h"
#include "coordination/cluster/health/recent_stalls.h"
#include "core/archive/continuous/status.h"
#include "core/archive/ownership.h"
#include "lib/base/time.h"

namespace dkron::raft {
struct Status;
}

namespace dkron::cluster {

// A server that the leader has not heard from for this long is unreachable, whatever gossip says.
inline constexpr Duration kServerSilenceLimit = seconds(5);

struct DiskSpace {
  std::uint64_t free_bytes = 0;
  std::uint64_t size_bytes = 0;
};

struct NodeFacts {
  std::string name;
  std::optional<Instant> certificate_expiry{};
  std::optional<DiskSpace> disk{};
  bool is_journal_stalled = false;
  std::size_t undecryptable_secrets = 0;
  std::vector<std::string> security_warnings{};
  Stalls stalls{};
};
Findings check_node(const NodeFacts& node, Instant now);

// On the leader, this also covers the other voters. `now` is steady time.
Findings check_replication(const std::string& name, const raft::Status& status, Duration now);
Finding silent_server(const std::string& name);
Finding leading_witness(const std::string& name);

struct BackupFacts {
  std::string leader;
  Duration leading_for{0};
  Duration interval{0};  // 0: automatic snapshots are off.
  std::optional<Instant> newest{};
  bool is_failing = false;
  bool is_only_local = false;
  bool has_jobs = false;
  std::optional<archive::BackupStatus> continuous{};
};
// Only the leader saves snapshots.
Findings check_backups(const BackupFacts& backups, Instant now);
Findings check_backup_location(const std::string& leader, const std::string& location,
                               const archive::LocationFacts& facts);

}  // namespace dkron::cluster
