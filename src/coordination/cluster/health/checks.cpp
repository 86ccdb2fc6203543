#include "coordination/cluster/health/checks.h"

#include <fmt/format.h>

#include <algorithm>

#include "storage/raft/node.h"

namespace dkron::cluster {
namespace {

constexpr Duration kCertificateNotice = hours(30 * 24);
constexpr std::uint64_t kFullDiskBytes = std::uint64_t{64} << 20U;
// A tenth of a large disk is still plenty.
constexpr std::uint64_t kLowDiskBytes = std::uint64_t{5} << 30U;
// A new leader gets this long to save its first snapshot.
constexpr Duration kFirstSnapshotTime = minutes(5);

void check_certificate(const std::string& node, Instant expiry, Instant now, Findings* found) {
  const std::string subject = "the certificate of " + node + ", or its CA, ";
  if (expiry <= now) {
    found->push_back(make_finding(
        "certificate_expired", node,
        subject + "expired at " + format_rfc3339(expiry) + ", so new connections fail"));
  } else if (expiry <= now + kCertificateNotice) {
    found->push_back(make_finding("certificate_expiring", node,
                                  subject + "expires at " + format_rfc3339(expiry)));
  }
}

void check_disk(const std::string& node, const DiskSpace& disk, Findings* found) {
  const std::string cause = "the data directory of " + node + " has " +
                            std::to_string(disk.free_bytes >> 20U) + " of " +
                            std::to_string(disk.size_bytes >> 20U) + " MiB free";
  if (disk.free_bytes < kFullDiskBytes) {
    found->push_back(make_finding("disk_full", node, cause));
  } else if (disk.free_bytes < std::min(disk.size_bytes / 10, kLowDiskBytes)) {
    found->push_back(make_finding("disk_low", node, cause));
  }
}

Finding stuck_voter(const std::string& name) {
  return make_finding("voter_stuck", name,
                      "voter " + name + " is behind the leader and makes no progress");
}

// A gap cannot be repaired, so the warning ends before the gap expires.
constexpr Duration kBackupGapWarningTime = hours(24);

Findings check_continuous_backup(const std::string& node, const archive::BackupStatus& status,
                                 Instant now) {
  Findings found;
  if (!status.problem.empty()) {
    found.push_back(
        make_finding("continuous_backup_failing", node,
                     "the continuous backup is failing on " + node + ": " + status.problem));
  }
  const auto& ranges = status.ranges;
  if (ranges.size() > 1 && now - ranges.back().from < kBackupGapWarningTime) {
    found.push_back(
        make_finding("backup_gap", node,
                     "the continuous backup cannot restore the time from " +
                         format_rfc3339(ranges[ranges.size() - 2].until.floor_seconds()) + " to " +
                         format_rfc3339(ranges.back().from.floor_seconds())));
  }
  return found;
}

}  // namespace

Findings check_node(const NodeFacts& node, Instant now) {
  Findings found;
  const std::string& name = node.name;
  if (node.certificate_expiry) check_certificate(name, *node.certificate_expiry, now, &found);
  if (node.disk) check_disk(name, *node.disk, &found);
  if (node.is_journal_stalled)
    found.push_back(make_finding("disk_full", name, name + " cannot write its run journal"));
  if (node.undecryptable_secrets > 0) {
    found.push_back(make_finding("secrets_undecryptable", name,
                                 "server " + name + " cannot decrypt " +
                                     std::to_string(node.undecryptable_secrets) +
                                     " of the secrets, so their jobs fail while it is the leader"));
  }
  if (node.stalls.is_too_much) {
    static_assert(RecentStalls::kWindow == minutes(2));
    found.push_back(make_finding(
        "node_stalling", name,
        name + " has stalled " + std::to_string(node.stalls.count) +
            " times in the last 2 minutes, for " +
            format_duration(std::chrono::floor<seconds>(node.stalls.total)) + " in total"));
  }
  for (const std::string& warning : node.security_warnings)
    found.push_back(make_finding("insecure_setting", name, warning));
  return found;
}

Finding silent_server(const std::string& name) {
  return make_finding("node_unreachable", name,
                      name + " is alive in gossip, but the leader gets no Raft messages from it");
}

Finding leading_witness(const std::string& name) {
  return make_finding("witness_leading", name,
                      "no leader: the witness " + name +
                          " was elected, and waits for another voter to become current");
}

Findings check_replication(const std::string& name, const raft::Status& status, Duration now) {
  Findings found;
  if (!status.disk_problem.empty())
    found.push_back(make_finding("disk_full", name, "on " + name + ", " + status.disk_problem));
  if (!status.has_leader) return found;
  const bool is_leader = status.role == raft::Status::Role::Leader;
  if (status.cannot_commit && is_leader) {
    found.push_back(
        make_finding("cannot_commit", name,
                     "the leader " + name + " cannot commit, so writes fail and no runs start"));
  }
  for (const raft::Server& server : status.configuration) {
    if (!server.is_voter) continue;
    if (server.node_name == name && status.cannot_commit && !is_leader)
      found.push_back(stuck_voter(name));
    const auto follower =
        std::ranges::find(status.followers, server.id, &raft::Status::Follower::id);
    if (follower == status.followers.end()) continue;
    if (follower->heard_at != Duration(0) && now - follower->heard_at > kServerSilenceLimit) {
      found.push_back(silent_server(server.node_name));
    } else if (follower->is_stuck) {
      found.push_back(stuck_voter(server.node_name));
    }
  }
  return found;
}

Findings check_backups(const BackupFacts& backups, Instant now) {
  const std::string& node = backups.leader;
  if (backups.interval == Duration(0) && !backups.continuous) {
    if (!backups.has_jobs) return {};
    return {make_finding(
        "backup_off", node,
        "the leader " + node + " saves no snapshots, so there may be no recent backup")};
  }
  Findings found;
  if (backups.continuous) found = check_continuous_backup(node, *backups.continuous, now);
  if (backups.is_failing)
    found.push_back(
        make_finding("backup_failing", node, "automatic snapshots are failing on " + node));
  const bool is_recent = backups.newest && (now - *backups.newest) / 2 <= backups.interval;
  if (backups.interval > Duration(0) && !is_recent &&
      (backups.is_failing || backups.leading_for > kFirstSnapshotTime)) {
    const std::string since =
        backups.newest ? " since " + format_rfc3339(backups.newest->floor_seconds()) : "";
    found.push_back(make_finding("backup_stale", node,
                                 "the leader " + node + " has saved no snapshot" + since));
  }
  if (backups.is_only_local) {
    const std::string what =
        backups.continuous ? "the continuous backup is" : "the only snapshots are";
    found.push_back(make_finding(
        "backup_only_local", node,
        what + " inside the data directory of " + node + ", and would be lost with it"));
  }
  return found;
}

Findings check_backup_location(const std::string& leader, const std::string& location,
                               const archive::LocationFacts& facts) {
  Findings found;
  for (const archive::OtherWriter& writer : facts.other_writers) {
    const std::string cause = fmt::format(
        "another cluster, or a copy of this one, {} to the backup in {}: {}{}, last at {}",
        writer.is_active ? "is writing" : "has written", location, writer.name,
        writer.server.empty() ? "" : " from " + writer.server,
        format_rfc3339(writer.wrote_at.floor_seconds()));
    found.push_back(writer.is_active ? make_finding("backup_second_writer", leader, cause)
                                     : make_finding("backup_ambiguous", leader, cause));
  }
  if (!facts.deletion_error.empty()) {
    found.push_back(
        make_finding("backup_deletions_failing", leader,
                     leader + " cannot delete expired backup files: " + facts.deletion_error));
  }
  return found;
}

}  // namespace dkron::cluster
