#include "agent/metrics/server_metrics.h"

#include <algorithm>
#include <cstddef>

#include "roles/api/cluster/cluster_health.h"
#include "roles/node/run_spans.h"

namespace dkron::agent {
namespace {

// As this server sees it. Only the leader knows when it last heard from each of the others.
std::size_t local_failure_tolerance(const raft::Status& status, const cluster::PeerTable& peers) {
  if (!status.has_leader) return 0;
  const Duration now = system_clock().steady();
  std::size_t voters = 0;
  std::size_t reachable = 0;
  for (const raft::Server& server : status.configuration) {
    if (!server.is_voter) continue;
    ++voters;
    const bool is_silent = std::any_of(status.followers.begin(), status.followers.end(),
                                       [&](const raft::Status::Follower& f) {
                                         return f.id == server.id && f.heard_at != Duration(0) &&
                                                now - f.heard_at > api::kServerSilenceLimit;
                                       });
    const cluster::Peer* peer = peers.find(server.node_name);
    if (peer != nullptr && peer->is_alive() && !is_silent) ++reachable;
  }
  return api::failure_tolerance(voters, reachable);
}

}  // namespace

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

void ServerMetrics::refresh_server_gauges() {
  leader::Leader& leader = services_.leader;
  const raft::Status status = services_.replica.raft().status();
  services_.instruments.show({status, leader.is_established(), services_.replica.index().size(),
                              services_.core.own_runs().runs().active(),
                              leader.runner_services().nodes.waiting(),
                              leader.launcher().held_back(), services_.replica.cluster_version(),
                              local_failure_tolerance(status, services_.core.peers()),
                              services_.replica.is_scheduler_paused()});
  services_.snapshots.refresh_metrics();
}

}  // namespace dkron::agent
