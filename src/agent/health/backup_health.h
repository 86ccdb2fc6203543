// BackupHealth: what a server with snapshot-continuous knows about the continuous backup.
//
// The leader has the status from its uploader, and the others from the leader's health report.
// Main loop's thread.
#pragma once

#include <memory>

#include "agent/core.h"
#include "agent/leader_parts.h"
#include "coordination/cluster/health/monitor.h"

namespace dkron::agent {

class BackupHealth {
 public:
  // `parts` must have an uploader.
  BackupHealth(Core& core, LeaderParts& parts, const cluster::HealthMonitor& monitor);

  // The lag grows while no leader reports, as when the leader lacks the setting.
  archive::BackupStatus status() const;
  void set_status(archive::BackupStatus status);
  void write_report(v1::NodeReport* report) const;
  // The findings that do not follow from the status alone.
  cluster::Findings findings(const raft::Status& raft) const;

 private:
  void tick();

  Core& core_;
  LeaderParts& parts_;
  const cluster::HealthMonitor& monitor_;
  std::unique_ptr<Timer> timer_;
  archive::BackupStatus reported_;
  Duration reported_at_{0};  // Steady time.
};

}  // namespace dkron::agent
