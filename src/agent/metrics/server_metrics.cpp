#include "agent/metrics/server_metrics.h"

#include <variant>

#include "agent/metrics/node_gauges.h"
#include "roles/node/run_spans.h"

namespace dkron::agent {
namespace {

void show_owed_work(telemetry::Metrics& metrics, const state::JobIndex& index) {
  double jobs = 0, failed = 0, missed = 0, uncertain = 0;
  index.visit_owing([&](const state::JobSummary& job) {
    ++jobs;
    failed += job.owed.failed;
    missed += job.owed.missed;
    uncertain += job.owed.uncertain;
  });
  metrics.gauge("dkron.owing_jobs", "Jobs that owe scheduled times.").set(jobs);
  const auto show = [&metrics](const char* cause, double times) {
    metrics
        .gauge("dkron.owed_times",
               "Scheduled times that should have succeeded, and are still undone.",
               {{"cause", cause}})
        .set(times);
  };
  show("failed", failed);
  show("missed", missed);
  show("may_have_run", uncertain);
}

}  // namespace

ServerMetrics::ServerMetrics(const Services& services)
    : services_(services),
      jobs_(std::make_shared<JobSeries>(services.core.config().job_metrics,
                                        services.replica.index(),
                                        services.replica.store().reader())) {
  telemetry::Metrics& metrics = services_.core.metrics();
  metrics.add_series([jobs = jobs_] { return jobs->read_counts(); });
  if (!has_last_runs_) return;
  metrics.add_series([jobs = jobs_] { return jobs->read_last_runs(); },
                     telemetry::Metrics::Shown::OnlyInText);
  jobs_->last_runs().load();
  services_.replica.subscribe_to_loaded_jobs(
      [this](const state::JobChanged& job) { jobs_->last_runs().note_job(job.summary); });
  services_.replica.subscribe(server::Replica::Stage::AfterIndex, [this](const auto& change) {
    if (std::holds_alternative<state::StateReplaced>(change)) jobs_->last_runs().load();
  });
}

// As in Dkron, an edit counts as removing the job from the scheduler and adding it again.
void ServerMetrics::on_change(const state::JobChanged& change) {
  const state::JobSummary& job = change.summary;
  if (has_last_runs_ && (change.definition_changed || !job.is_running))
    jobs_->last_runs().note_job(job);
  if (!change.definition_changed || !services_.leader.is_established()) return;
  const auto is_scheduled = [](const state::JobSummary& one) {
    return !one.disabled && !one.has_parent;
  };
  if (state::JobSummary old; services_.replica.index().find(job.uid, &old) && is_scheduled(old))
    jobs_->add(JobSeries::Count::Removed, job);
  if (is_scheduled(job)) jobs_->add(JobSeries::Count::Added, job);
}

void ServerMetrics::on_change(const state::JobDeleted& change) {
  jobs_->forget(change);
  services_.core.job_instruments().forget(change.name);
  if (change.owed_times > 0 && services_.leader.is_established())
    deleted_owed_times().add(static_cast<double>(change.owed_times));
}

void ServerMetrics::on_change(const state::AttemptFinished& change) {
  if (has_last_runs_) jobs_->last_runs().note_result(change);
  if (!services_.leader.is_established()) return;
  services_.instruments.on_change(change);
  const model::Execution& run = change.execution;
  // An attempt that was reported before is already counted as failed, and a counter cannot go back.
  if (run.success || !change.was_told) jobs_->add_execution(change.uid, run.job_name, run.success);
  if (change.was_told) return;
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

telemetry::Counter ServerMetrics::deleted_owed_times() {
  return services_.core.metrics().counter(
      "dkron.owed_times_deleted_total",
      "Owed times that were deleted with their job, and so never finished. Leader only.");
}

void ServerMetrics::refresh_server_gauges() {
  leader::Leader& leader = services_.leader;
  const raft::Status status = services_.replica.raft().status();
  const cluster::ClusterHealth health = services_.assess();
  show_findings(services_.core.metrics(), health.findings);
  // They exist from the start, so that their first increase shows.
  deadline_events(model::News::DeadlineAtRisk);
  deadline_events(model::News::DeadlineMissed);
  deleted_owed_times();
  gauges_.show(services_.regions.status(), leader.pool_usage());
  const state::JobIndex& index = services_.replica.index();
  services_.instruments.show({status, leader.is_established(),
                              index.is_loading() ? std::nullopt : std::optional(index.size()),
                              services_.core.own_runs().runs().active(),
                              leader.runner_services().nodes.waiting(),
                              leader.launcher().held_back(), services_.replica.cluster_version(),
                              health.failure_tolerance, services_.replica.is_scheduler_paused()});
  if (!index.is_loading()) show_owed_work(services_.core.metrics(), index);
  services_.snapshots.refresh_metrics();
}

}  // namespace dkron::agent
