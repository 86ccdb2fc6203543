#include "agent/metrics/server_metrics.h"

#include "agent/metrics/node_gauges.h"
#include "roles/node/run_spans.h"

namespace dkron::agent {

void ServerMetrics::on_change(const state::JobChanged& change) {
  if (!change.definition_changed || !services_.leader.is_established()) return;
  state::JobSummary before;
  const bool is_known = services_.replica.index().find(change.summary.uid, &before);
  services_.instruments.on_job_change(is_known ? &before : nullptr, change.summary);
}

void ServerMetrics::on_change(const state::JobDeleted& change) {
  services_.instruments.on_change(change);
  services_.core.job_instruments().forget(change.name);
}

void ServerMetrics::on_change(const state::AttemptFinished& change) {
  if (!services_.leader.is_established()) return;
  services_.instruments.on_change(change);
  if (change.was_told) return;
  const model::Execution& run = change.execution;
  if (services_.core.traces() != nullptr) services_.core.traces()->add(node::to_span(run));
  if (!run.started_at.is_zero())
    services_.core.timings().remote_run.observe(run.finished_at - run.started_at);
}

void ServerMetrics::on_change(const state::InstantsSkipped& change) {
  if (services_.leader.is_established()) services_.instruments.on_change(change);
}

void ServerMetrics::on_change(const state::Alert& change) {
  const bool is_deadline =
      change.news == model::News::DeadlineAtRisk || change.news == model::News::DeadlineMissed;
  if (is_deadline && services_.leader.is_established()) deadline_events(change.news).add(1);
}

telemetry::Counter ServerMetrics::deadline_events(model::News event) {
  return services_.core.metrics().counter(
      "dkron.deadline_events_total",
      "Reports of deadlines that are at risk or missed. Leader only.",
      {{"event", std::string(to_string(event))}});
}

void ServerMetrics::refresh_server_gauges() {
  leader::Leader& leader = services_.leader;
  const raft::Status status = services_.replica.raft().status();
  const cluster::ClusterHealth health = services_.assess();
  show_findings(services_.core.metrics(), health.findings);
  // They exist from the start, so that their first increase shows.
  deadline_events(model::News::DeadlineAtRisk);
  deadline_events(model::News::DeadlineMissed);
  gauges_.show(services_.regions.status(), leader.pool_usage());
  const state::JobIndex& index = services_.replica.index();
  services_.instruments.show({status, leader.is_established(),
                              index.is_loading() ? std::nullopt : std::optional(index.size()),
                              services_.core.own_runs().runs().active(),
                              leader.runner_services().nodes.waiting(),
                              leader.launcher().held_back(), services_.replica.cluster_version(),
                              health.failure_tolerance, services_.replica.is_scheduler_paused()});
  services_.snapshots.refresh_metrics();
}

}  // namespace dkron::agent
