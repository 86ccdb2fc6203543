#include "roles/server/api_backend.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "core/state/cluster/regions.h"
#include "domain/config/secrets.h"
#include "roles/leader/executor_warnings.h"
#include "roles/server/process_variables.h"
#include "roles/server/streamed_output.h"

namespace dkron::server {
namespace {

api::Busy to_busy(rpc::ActiveRuns runs) {
  return {std::move(runs.executions), std::move(runs.partial_because)};
}

}  // namespace

ApiBackend::ApiBackend(Services services)
    : services_(std::move(services)),
      reads_({services_.loop, services_.log,
              [this](rpc::ServerService::OnIndex done) {
                services_.rpc.read_index(false, std::move(done));
              }}),
      jobless_runs_({services_.replica.index(), services_.peers, services_.own, services_.client,
                     services_.node_name}) {}

void ApiBackend::manage_keys(gossip::KeyAction action, const std::string& key, OnKeyReport done) {
  services_.membership.manage_keys(action, key, done);
}

// The leader's view, or this server's own when no leader responds.
void ApiBackend::peers(OnPeers done) {
  if (!services_.monitor.rpc_error(services_.replica.raft().status().leader_name).empty())
    return done(services_.rpc.raft_configuration());
  const auto respond = [once = std::make_shared<OnPeers>(std::move(done))](const auto& peers) {
    if (const OnPeers first = std::exchange(*once, nullptr)) first(peers);
  };
  const std::shared_ptr<Timer> timer = services_.loop.make_timer();
  timer->start(kPeersTimeout, [this, respond] { respond(services_.rpc.raft_configuration()); });
  services_.locator.route(
      false,
      [this, respond, timer](const Result<rpc::RaftConfiguration>& of_leader) {
        timer->cancel();
        respond(of_leader ? *of_leader : services_.rpc.raft_configuration());
      },
      [this](const auto& d) { d(services_.rpc.raft_configuration()); },
      [this](const std::string& address, const auto& d) {
        services_.client.raft_configuration(address, d);
      });
}

void ApiBackend::leave(bool force, OnDone done) {
  services_.leave(force, std::move(done));
}

void ApiBackend::remove_peer(const std::string& id, bool force, OnDone done) {
  services_.rpc.remove_peer(id, force, false, std::move(done));
}

void ApiBackend::remove_failed_node(const std::string& name, bool force, OnDone done) {
  services_.rpc.force_leave(name, force, false, std::move(done));
}

void ApiBackend::transfer_leadership(const std::string& to, OnDone done) {
  services_.rpc.transfer_leadership(to, false, std::move(done));
}

Result<void> ApiBackend::validate(const model::Job& job) const {
  return services_.leader.control().validate(job);
}

model::JobReview ApiBackend::review(const model::SharedJob& job) const {
  return services_.leader.control().review(job);
}

std::vector<std::string> ApiBackend::warnings(const model::Job& job,
                                              const model::JobReview& review) const {
  return services_.leader.control().warnings(job, review);
}

std::optional<std::string> ApiBackend::find_run_obstacle(const model::Job& job,
                                                         const model::JobReview& review) const {
  return services_.leader.control().find_run_obstacle(job, review);
}

bool ApiBackend::has_limited_node(const model::Job& job) const {
  return services_.peers.has_limited_node(job.tags.value_or(model::StringMap()));
}

std::vector<std::string> ApiBackend::unmet_needs(const model::Job& job,
                                                 const needs::RunTraits& run) const {
  return leader::describe_unmet_needs(job, run, services_.peers);
}

// The leader follows all runs of the cluster. Without it, a server knows only its own.
void ApiBackend::busy(std::function<void(api::Busy)> done) {
  using OnRuns = rpc::Client::OnExecutions;
  const OnRuns respond = [this, done = std::move(done)](Result<rpc::ActiveRuns> runs) {
    done(runs ? to_busy(std::move(*runs))
              : api::Busy{services_.own.runs().running(), runs.error().message,
                          services_.node_name});
  };
  services_.locator.route(
      false, respond,
      [this](const OnRuns& d) {
        const auto timed = telemetry::timed(services_.timings.active_executions, d);
        timed(services_.rpc.active_executions());
      },
      [this](const std::string& address, const OnRuns& d) {
        services_.client.active_executions(
            address, kBusyTimeout, [d](Result<rpc::ActiveRuns> runs) {
              if (!runs) runs.error().message.insert(0, "the leader did not respond: ");
              d(std::move(runs));
            });
      });
}

void ApiBackend::read_output(const std::string& node, const model::RunKey& run,
                             std::uint64_t offset, std::uint64_t newest_bytes, OnOutput done) {
  if (node == services_.node_name)
    return services_.own.read_output(run, offset, newest_bytes, std::move(done));
  const cluster::Peer* peer = services_.peers.find(node);
  if (peer == nullptr || !peer->is_alive() || peer->rpc_address.empty())
    return done(fail(ErrorCode::Unavailable, "node " + node + " is unreachable"));
  if (peer->has_journal())
    return services_.client.read_output(peer->rpc_address, run, offset, newest_bytes,
                                        std::move(done));
  busy([node, run, offset, done = std::move(done)](const api::Busy& runs) {
    done(find_streamed_output(runs.executions, node, run, offset));
  });
}

void ApiBackend::cancel_jobless(const std::string& job, const std::string& by,
                                std::function<void(Result<std::uint32_t>)> done) {
  jobless_runs_.cancel(job, by, std::move(done));
}

api::Health ApiBackend::health() const {
  const raft::Status status = services_.replica.raft().status();
  // An elected leader cannot serve writes until its leadership is established.
  const bool is_establishing =
      (status.role == raft::Status::Role::Leader && !services_.leader.is_established()) ||
      services_.peers.is_witness(status.leader_name);
  // A rolling restart must not go on to the next server while this one is still catching up.
  const bool is_voter = std::any_of(
      status.configuration.begin(), status.configuration.end(),
      [this](const raft::Server& s) { return s.is_voter && s.node_name == services_.node_name; });
  const store::Regions& regions = services_.peers.regions();
  const bool has_caught_up =
      is_voter || (state::is_standby(regions, services_.node_name) &&
                   state::listed_server(regions, services_.node_name).has_synced_at());
  api::Health health;
  health.is_leader = services_.locator.is_leader();
  health.has_state = is_voter || status.applied_index > 0;
  health.is_stopping = services_.is_stopping();
  health.is_ready = status.has_leader && has_caught_up && !is_establishing && !health.is_stopping;
  health.leader = status.has_leader && !services_.locator.is_stalled() ? status.leader_name : "";
  health.raft_state = to_string(status.role);
  if (services_.replica.is_loading_jobs()) {
    health.is_ready = false;
    health.why_not_ready = "this server is still loading its jobs";
  }
  if (!has_caught_up)
    health.why_not_ready = "this server is not a voter yet: it is catching up with the leader";
  const cluster::Findings* of_leader = services_.monitor.find_report(status.leader_name);
  if (status.cannot_commit ||
      (of_leader != nullptr && has_finding(*of_leader, "voter_stuck", services_.node_name))) {
    health.is_ready = false;
    health.why_not_ready = status.role == raft::Status::Role::Leader
                               ? "this server is the leader, but cannot commit"
                               : "this server is behind the leader and makes no progress";
  }
  if (!status.has_leader) {
    health.no_leader = services_.leaderless.finding();
    health.why_not_ready = health.no_leader->text();
  }
  if (!status.disk_problem.empty()) {
    health.is_ready = false;
    health.why_not_ready = status.disk_problem;
  }
  if (services_.replica.store().is_out_of_space()) {
    health.is_ready = false;
    health.why_not_ready = "the disk is full";
  }
  return health;
}

void ApiBackend::catch_up(rpc::OnDone done) {
  reads_.wait(std::move(done));
}

archive::Meta ApiBackend::describe_state() const {
  return services_.replica.describe(services_.version);
}

std::function<std::string()> ApiBackend::variables() const {
  return [&store = services_.replica.store(),
          variables = ProcessVariables{services_.command_line, services_.node_name,
                                       services_.leader.is_established()}] {
    return variables_text(variables, store.reader());
  };
}

Result<api::StatusBackend::Settings> ApiBackend::settings() const {
  return config::mask_settings(services_.settings());
}

}  // namespace dkron::server
