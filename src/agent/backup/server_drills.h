// ServerDrills: a server's part in the scheduled drills. Every server reports their results, and
// one with drill-interval also runs them. Main loop's thread.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <optional>

#include "agent/backup/drill_process.h"
#include "agent/core.h"
#include "agent/health/sampled.h"
#include "coordination/cluster/health/finding.h"
#include "core/archive/drill_schedule.h"
#include "roles/server/replica.h"

namespace dkron::agent {

class ServerDrills {
 public:
  using Submit = std::function<void(state::Write, state::OnWritten)>;
  ServerDrills(Core& core, server::Replica& replica, Submit submit);
  ~ServerDrills() { *is_canceled_ = true; }

  cluster::Findings findings() const;

 private:
  struct Rows {
    std::optional<store::Drills> drills;
    state::Lineage lineage = state::Lineage();
  };
  static Rows read_rows(const store::Store& store);
  template <class Work, class Then>
  void run_detached(Work work, Then then);
  void find_backup(std::function<void(bool)> done);
  void run(std::function<void(Result<Instant>)> done);
  void refresh_metrics();

  Core& core_;
  server::Replica& replica_;
  Sampled<Rows> rows_;
  std::unique_ptr<Timer> timer_;
  const std::shared_ptr<std::atomic<bool>> is_canceled_ =
      std::make_shared<std::atomic<bool>>(false);
  Result<DrillTarget> target_;
  std::optional<archive::DrillSchedule> schedule_;
};

}  // namespace dkron::agent
