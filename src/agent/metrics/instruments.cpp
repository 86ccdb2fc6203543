#include "agent/metrics/instruments.h"

#include <utility>

#include "core/state/reasons.h"
#include "lib/telemetry/timings.h"

namespace dkron::agent {
namespace {

const std::vector<double> kLagBounds = {0.005, 0.01, 0.025, 0.05, 0.1, 0.25,
                                        0.5,   1,    2.5,   5,    10,  60};
const std::vector<double> kDurationBounds = {0.01, 0.1, 1, 10, 60, 600, 3600, 86400};

using Role = raft::Status::Role;

std::string state_name(Role role) {
  return "dkron.raft.state." + std::string(to_string(role));
}

}  // namespace

telemetry::Gauge has_leader_gauge(telemetry::Metrics& metrics) {
  return metrics.gauge("dkron.cluster_has_leader", "1 if this server knows a leader, otherwise 0.");
}

telemetry::Gauge failure_tolerance_gauge(telemetry::Metrics& metrics) {
  return metrics.gauge("dkron.cluster_failure_tolerance",
                       "Number of additional voters that can fail before quorum is lost.");
}

telemetry::Gauge fenced_gauge(telemetry::Metrics& metrics) {
  return metrics.gauge("dkron.server_fenced",
                       "1 if the cluster was recovered without this server, otherwise 0.");
}

Instruments::Instruments(telemetry::Metrics& metrics, const std::string& version)
    : metrics_(metrics),
      raft_(metrics),
      runner_{metrics.counter("dkron.launches_total", "Runs launched for a scheduled time.",
                              {{"late", "false"}}),
              metrics.counter("dkron.launches_total", "Runs launched for a scheduled time.",
                              {{"late", "true"}}),
              metrics.counter("dkron.retries_total", "Retries of failed attempts.")},
      scheduler_starts_(metrics.counter("dkron.scheduler.start")),
      skipped_(metrics.counters("dkron.instants_without_run_total",
                                "Scheduled times recorded in the ledger without a run, by reason.",
                                "reason")),
      lost_(metrics.counter("dkron.executions_lost_total",
                            "Executions recorded as lost because their result is unknown.")),
      journal_stalls_(metrics.counter("dkron.run_journal_stalls_total",
                                      "Times the run journal could not be written.")),
      journal_stalled_(metrics.gauge("dkron.run_journal_stalled",
                                     "1 while the run journal cannot be written, otherwise 0.")),
      lag_(metrics.histogram(
          "dkron.schedule_lag_seconds",
          "Delay between the scheduled time of a run and the start of its first attempt.",
          kLagBounds)),
      duration_(metrics.histogram("dkron.execution_duration_seconds",
                                  "Duration of finished executions.", kDurationBounds)),
      is_leader_(metrics.gauge("dkron.is_leader", "1 if this server is the leader, otherwise 0.")),
      last_index_(
          metrics.gauge("dkron.raft.last_index", "Index of the last entry in the Raft log.")),
      commit_index_(
          metrics.gauge("dkron.raft.commit_index", "Index of the last committed Raft log entry.")),
      applied_index_(
          metrics.gauge("dkron.raft.applied_index", "Index of the last applied Raft log entry.")),
      proposals_(metrics.counter("dkron.raft.apply")),
      commit_time_(metrics.timer("dkron.raft.commitTime")),
      last_contact_(metrics.timer("dkron.raft.leader.lastContact")),
      peers_(metrics.gauge("dkron.raft.peers")),
      voters_(metrics.gauge("dkron.raft.voters", "Number of voters in the Raft configuration.")),
      term_(metrics.gauge("dkron.raft.term", "Current Raft term.")),
      log_bytes_(metrics.gauge("dkron.raft.log_bytes",
                               "Size of the Raft log since the last Raft snapshot, in bytes.")),
      running_(
          metrics.gauge("dkron.executions_running", "Number of executions running on this node.")),
      waiting_(metrics.gauge("dkron.runs_waiting",
                             "Number of attempts that are waiting to start, or for their "
                             "result to be committed.")),
      held_back_(
          metrics.gauge("dkron.jobs_held_back",
                        "Number of due jobs that are waiting for capacity or for catch-up-rate.")),
      cluster_version_(metrics.gauge("dkron.cluster_version", "The committed cluster version.")),
      has_leader_(has_leader_gauge(metrics)),
      failure_tolerance_(failure_tolerance_gauge(metrics)),
      scheduler_paused_(
          metrics.gauge("dkron.scheduler_paused", "1 if the scheduler is paused, otherwise 0.")) {
  fenced_gauge(metrics).set(0);
  metrics
      .gauge("dkron.build_info", "Always 1. The version label holds the dkron version.",
             {{"version", version}})
      .set(1);
  for (const auto role : {Role::Follower, Role::Candidate, Role::Leader})
    metrics.counter(state_name(role));
  for (int reason = store::LedgerRow::CONCURRENCY; reason <= store::LedgerRow::Reason_MAX;
       ++reason) {
    const auto name = state::reason_name(static_cast<store::LedgerRow::Reason>(reason));
    skipped_.add(std::string(name), 0);
  }
}

void Instruments::on_change(const state::AttemptFinished& change) {
  const model::Execution& e = change.execution;
  if (change.was_told) return;
  if (e.lost) lost_.add();
  if (e.started_at.is_zero()) return;
  duration_.observe(to_seconds(e.finished_at - e.started_at));
  const bool first_of_schedule =
      !e.scheduled_at.is_zero() && e.attempt == 1 && e.repeats.empty() && !e.is_backfill;
  if (first_of_schedule) lag_.observe(to_seconds(e.started_at - e.scheduled_at));
}

void Instruments::on_change(const state::InstantsSkipped& change) {
  skipped_.add(std::string(state::reason_name(change.reason)), change.count);
}

raft::ProposeCallback Instruments::measured_proposal(raft::ProposeCallback done) const {
  proposals_.add();
  return telemetry::timed(commit_time_, std::move(done));
}

void Instruments::on_role(raft::Status::Role role) {
  if (std::exchange(role_, role) == role) return;
  if (role == Role::Follower || role == Role::Candidate || role == Role::Leader)
    metrics_.counter(state_name(role)).add();
}

void Instruments::on_journal_stall(bool stalled) {
  if (stalled) journal_stalls_.add();
  journal_stalled_.set(stalled ? 1 : 0);
}

void Instruments::show(const Moment& moment) const {
  const auto set = [](const telemetry::Gauge& gauge, auto value) {
    gauge.set(static_cast<double>(value));
  };
  set(is_leader_, moment.is_leader ? 1 : 0);
  set(scheduler_paused_, moment.is_scheduler_paused ? 1 : 0);
  set(last_index_, moment.raft.last_log_index);
  set(commit_index_, moment.raft.commit_index);
  set(applied_index_, moment.raft.applied_index);
  set(peers_, moment.raft.configuration.size());
  set(voters_, static_cast<std::size_t>(
                   std::ranges::count_if(moment.raft.configuration, &raft::Server::is_voter)));
  set(term_, moment.raft.term);
  set(log_bytes_, moment.raft.log_bytes);
  set(cluster_version_, moment.cluster_version);
  set(has_leader_, moment.raft.has_leader ? 1 : 0);
  set(failure_tolerance_, moment.failure_tolerance);
  if (moment.jobs) set(metrics_.gauge("dkron.jobs", "Number of jobs."), *moment.jobs);
  set(running_, moment.running);
  set(waiting_, moment.waiting);
  set(held_back_, moment.held_back);
  const Duration now = system_clock().steady();
  for (const raft::Status::Follower& follower : moment.raft.followers) {
    if (follower.heard_at != Duration(0)) last_contact_.observe(now - follower.heard_at);
  }
}

}  // namespace dkron::agent
