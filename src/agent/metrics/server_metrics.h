// ServerMetrics: feeds the metrics and traces of a server from its applied changes and its parts.
//
// Events of the cluster are counted on the leader only, so that the sum over all servers counts
// each once. Main loop's thread, except text().
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "agent/core.h"
#include "agent/metrics/changing_gauges.h"
#include "agent/metrics/instruments.h"
#include "agent/metrics/job_series.h"
#include "coordination/cluster/regions/region_monitor.h"
#include "roles/api/backend.h"
#include "roles/leader/leader.h"
#include "roles/leader/snapshot_schedule.h"
#include "roles/server/replica.h"

namespace dkron::agent {

class ServerMetrics final : public api::MetricsBackend {
 public:
  struct Services {
    Core& core;
    Instruments& instruments;
    server::Replica& replica;
    leader::Leader& leader;
    const leader::SnapshotSchedule& snapshots;
    std::function<cluster::ClusterHealth()> assess;
    const cluster::RegionMonitor& regions;
  };
  explicit ServerMetrics(const Services& services);

  // To be called before the job index has the change.
  void on_change(const state::JobChanged& change);
  void on_change(const state::JobDeleted& change);
  void on_change(const state::AttemptFinished& change);
  void on_change(const state::InstantsSkipped& change);
  void on_change(const state::Alert& change);

  // The gauges that only servers have.
  void refresh_server_gauges();

  void refresh() override { services_.core.refresh_metrics(); }
  std::string text() const override { return services_.core.metrics().text(); }

 private:
  telemetry::Counter deadline_events(model::News event);
  telemetry::Counter deleted_owed_times();

  Services services_;
  ChangingGauges gauges_{services_.core.metrics()};
  const bool has_last_runs_ = services_.core.config().enable_prometheus;
  const std::shared_ptr<JobSeries> jobs_;
};

}  // namespace dkron::agent
