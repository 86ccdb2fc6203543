#include "agent/health/backup_health.h"

#include <string>
#include <utility>

#include "coordination/cluster/health/checks.h"
#include "coordination/cluster/health/node_report.h"

namespace dkron::agent {
namespace {

constexpr Duration kLostBackupWarningTime = hours(24);

}  // namespace

BackupHealth::BackupHealth(Core& core, LeaderParts& parts, const cluster::HealthMonitor& monitor)
    : core_(core), parts_(parts), monitor_(monitor), timer_(core.loop().make_timer()) {
  set_status(parts.backup->status());
  tick();
}

archive::BackupStatus BackupHealth::status() const {
  if (parts_.leader.is_established()) return parts_.backup->status();
  archive::BackupStatus aged = reported_;
  aged.lag += system_clock().steady() - reported_at_;
  return aged;
}

void BackupHealth::set_status(archive::BackupStatus status) {
  reported_ = std::move(status);
  reported_at_ = system_clock().steady();
}

// A follower's empty status shows that it has the setting.
void BackupHealth::write_report(v1::NodeReport* report) const {
  cluster::write_backup_status(parts_.leader.is_established() ? status() : archive::BackupStatus(),
                               report);
}

cluster::Findings BackupHealth::findings(const raft::Status& raft) const {
  cluster::Findings found;
  const char* next_step = "Set snapshot-continuous and snapshot-dir on that server, and restart it";
  if (raft.has_leader && monitor_.lacks_backup(raft.leader_name)) {
    found.push_back(cluster::make_finding("continuous_backup_failing", raft.leader_name,
                                          "the continuous backup has stopped, because the leader " +
                                              raft.leader_name + " lacks snapshot-continuous",
                                          next_step));
  }
  if (!parts_.leader.is_established()) return found;
  for (const raft::Server& server : raft.configuration) {
    const std::string& name = server.node_name;
    if (!monitor_.lacks_backup(name)) continue;
    found.push_back(cluster::make_finding(
        "backup_off", name,
        name + " lacks snapshot-continuous, so the backup stops if it becomes the leader",
        next_step));
  }
  const auto keeper = parts_.backup->keeper();
  if (keeper == nullptr) return found;
  add_findings(&found, cluster::check_backup_location(core_.config().node_name, reported_.location,
                                                      keeper->location_facts()));
  const auto lost_at = keeper->lost_at();
  if (!lost_at || system_clock().wall() - *lost_at >= kLostBackupWarningTime) return found;
  // The files may be back, as when a volume is mounted again.
  if (const auto ranges = status().ranges; ranges.empty() || ranges.front().from >= *lost_at) {
    found.push_back(cluster::make_finding(
        "backup_gap", core_.config().node_name,
        "the continuous backup cannot restore the time before " +
            format_rfc3339(lost_at->floor_seconds()) + ", because its files have disappeared",
        "Check that snapshot-dir is mounted, and that nothing else deletes files in it"));
  }
  return found;
}

void BackupHealth::tick() {
  timer_->start(cluster::HealthMonitor::kTick, [this] { tick(); });
  set_status(status());
  if (const auto keeper = parts_.backup->keeper(); keeper && keeper->take_need_for_entry())
    parts_.tenure.commit_entry([] {});
  if (!reported_.ranges.empty())
    parts_.backup->entries().release(reported_.ranges.back().last_index);
  core_.metrics()
      .gauge("dkron.backup_lag_seconds",
             "Time for which changes are missing from the continuous backup.")
      .set(to_seconds(reported_.lag));
}

}  // namespace dkron::agent
