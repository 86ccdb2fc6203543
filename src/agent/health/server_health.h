// ServerHealth: gathers the facts for the health assessment from the parts of a server.
//
// It also runs the leader's duties that need the other servers' reports: LeaderSteering and
// ClockCheck. Main loop's thread.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "agent/backup/server_drills.h"
#include "agent/core.h"
#include "agent/directories/server_rescue.h"
#include "agent/health/backup_health.h"
#include "agent/health/job_findings.h"
#include "agent/health/server_alerts.h"
#include "agent/leader_parts.h"
#include "coordination/cluster/health/assessment.h"
#include "coordination/cluster/health/job_coverage.h"
#include "coordination/cluster/health/monitor.h"
#include "coordination/cluster/leaderless.h"
#include "coordination/cluster/regions/region_monitor.h"
#include "coordination/cluster/sites/leader_steering.h"
#include "coordination/recover/online/coordinator.h"
#include "core/runner/due/clock_check.h"

namespace dkron::agent {

class ServerHealth {
 public:
  struct Services {
    Core& core;
    server::Replica& replica;
    LeaderParts& parts;
    const cluster::Leaderless& leaderless;
    const recover::Coordinator& recovery;
    std::function<cluster::Findings()> credential_findings;
    const ServerDrills& drills;
    const ServerRescue& rescue;
    const ServerAlerts& alerts;
  };
  explicit ServerHealth(const Services& services);

  const cluster::HealthMonitor& monitor() const { return monitor_; }
  cluster::RegionMonitor& regions() { return regions_; }
  cluster::ClusterFacts facts(const model::RaftConfiguration& peers) const;
  cluster::Findings owed_findings() const { return job_findings_.owed_findings(); }
  void write_report(v1::NodeReport* report) const;
  void reload(config::Config config);

  void on_change(const state::JobChanged& change);
  void on_change(const state::JobDeleted& change) {
    job_findings_.erase(change.name);
    coverage_.on_job_deleted();
    regions_.on_jobs_changed();
  }
  void on_change(const state::StateReplaced&) {
    job_findings_.load(services_.replica.index());
    coverage_.on_state_replaced();
    regions_.on_jobs_changed();
  }

 private:
  struct SnapshotFile {
    std::optional<Instant> written_at;
    bool is_only_local;
  };
  static SnapshotFile find_snapshot_file(const config::Snapshots& settings, const Path& data);
  std::optional<Instant> last_snapshot() const;
  cluster::Findings own_findings() const;
  std::optional<bool> can_decrypt(const std::string& server) const;
  std::optional<cluster::LeaderSteering::Health> health_of(const std::string& server) const;
  cluster::Findings check_standby_settings() const;

  Services services_;
  Sampled<SnapshotFile> snapshot_file_;
  Sampled<cluster::Findings> calendar_findings_;
  cluster::HealthMonitor monitor_;
  cluster::JobCoverage coverage_;
  cluster::RegionMonitor regions_;
  runner::ClockCheck clock_check_;
  JobFindings job_findings_;
  cluster::LeaderSteering steering_;
  cluster::SettingDigests settings_;
  Duration leading_since_{0};           // Steady time.
  std::optional<BackupHealth> backup_;  // Only with snapshot-continuous.
};

}  // namespace dkron::agent
