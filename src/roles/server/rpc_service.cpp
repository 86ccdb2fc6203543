#include "roles/server/rpc_service.h"

#include <algorithm>

#include "coordination/cluster/voters.h"
#include "core/state/runs/node_reports.h"
#include "core/state/views.h"
#include "lib/base/error_detail.h"
#include "lib/base/log.h"

namespace dkron::server {
namespace {

// It travels in a header, and thousands of nodes may be cut off at once.
constexpr std::size_t kNamesTold = 8;
constexpr std::size_t kGossipWaitsLimit = 64;  // Further requests are decided at once.

std::string who_is_silent(const std::vector<std::string>& nodes) {
  std::string text;
  for (std::size_t i = 0; i < std::min(nodes.size(), kNamesTold); ++i)
    text += (text.empty() ? "no response yet from " : ", ") + nodes[i];
  if (nodes.size() > kNamesTold)
    text += " and " + std::to_string(nodes.size() - kNamesTold) + " other nodes";
  return text;
}

}  // namespace

using rpc::OnDone;

RpcService::RpcService(Services services)
    : services_(std::move(services)),
      leaves_(runner().loop, services_.raft, services_.peers, services_.client,
              services_.own_name),
      returning_(runner().loop, runner().clock, services_.peers) {}

void RpcService::find_job(std::string name, state::OnJob done) {
  auto shared =
      std::make_shared<state::OnJob>(telemetry::timed(services_.timings.get_job, std::move(done)));
  const bool accepted = runner().workers.try_post(
      [name, shared, &store = runner().store, post = runner().loop.poster()] {
        auto job = state::find_job(store.reader(), name);
        post([shared, name, job = std::move(job)]() mutable {
          if (!job) {
            (*shared)(fail(job.error()));
          } else if (!*job) {
            (*shared)(fail(ErrorCode::NotFound, "not found"));
          } else {
            (*shared)(std::move(**job));
          }
        });
      });
  if (!accepted)
    (*shared)(
        fail(ErrorCode::Overloaded, "too many requests are waiting for the store; retry later"));
}

void RpcService::check_stored(const StoreCheck& check, const OnDone& done) {
  const bool accepted = runner().workers.try_post(
      [check, done, &store = runner().store, post = runner().loop.poster()]() mutable {
        post([done = std::move(done), checked = check(store.reader())] { done(checked); });
      });
  if (!accepted)
    done(fail(ErrorCode::Overloaded, "too many requests are waiting for the store; retry later"));
}

// ---- Results of runs

void RpcService::deliver_result(rpc::RunResult&& result, OnResult done) {
  take_result(std::move(result), false,
              telemetry::timed(services_.timings.execution_done, std::move(done)));
}

void RpcService::take_result(rpc::RunResult result, bool is_forwarded, OnResult done) {
  services_.locator.route(
      is_forwarded, std::move(done),
      [&](OnResult d) { record_result(std::move(result), std::move(d)); },
      [&](const std::string& address, OnResult d) {
        services_.client.deliver_result(address, std::move(result),
                                        [d = std::move(d)](Result<rpc::RunResultAnswer> answer) {
                                          if (answer) answer->was_forwarded = true;
                                          d(std::move(answer));
                                        });
      });
}

void RpcService::record_result(rpc::RunResult&& result, OnResult done) {
  leader::ResultRecorder& recorder = services_.leader.results();
  // The leader itself reports attempts that are lost or never started. Dkron 4 sends no uid.
  const model::Execution& execution = result.execution;
  if (execution.lost || execution.started_at.is_zero() || result.uid == 0)
    return recorder.record_result(std::move(result), std::move(done));
  const std::string node = execution.node_name;
  returning_.when_alive(node,
                        [&recorder, result = std::move(result), done = std::move(done)]() mutable {
                          recorder.record_result(std::move(result), std::move(done));
                        });
}

// From a leader of the original; ours record the start by themselves.
void RpcService::set_execution(model::Execution execution, OnDone done) {
  if (!services_.locator.is_leader())
    return done(fail(rpc::not_leader_error(rpc::kServerIsNotLeader)));
  services_.leader.results().record_start(execution, std::move(done));
}

// The leader follows all runs of the cluster; another server knows its own.
rpc::ActiveRuns RpcService::active_executions() {
  rpc::ActiveRuns active{services_.own.runs().running()};
  if (!services_.locator.is_leader()) {
    active.partial_because = services_.own_name + " is not the leader and knows only its own runs";
    return active;
  }
  const auto remote = services_.leader.remote_runs().running();
  active.executions.insert(active.executions.end(), remote.begin(), remote.end());
  active.partial_because = who_is_silent(services_.leader.remote_runs().unanswered());
  return active;
}

void RpcService::find_unwanted(std::string node_name, std::vector<model::RunKey> runs,
                               OnUnwanted done) {
  const auto shared = std::make_shared<OnUnwanted>(std::move(done));
  const runner::Services& runner = this->runner();
  const bool is_taken =
      runner.workers.try_post([this, shared, node = std::move(node_name), runs = std::move(runs),
                               &store = runner.store, post = runner.loop.poster()] {
        const auto rows = store.snapshot();
        std::vector<rpc::UnwantedRun> unwanted;
        for (const model::RunKey& run : runs) {
          // What cannot be read is told where it matters.
          std::string why = state::why_unwanted(*rows, run, node).value_or("");
          if (!why.empty()) unwanted.push_back({run, std::move(why)});
        }
        post([this, shared, unwanted, lost = state::plan_reopening(*rows, node, runs)] {
          (*shared)(unwanted);
          if (!lost || lost->attempts().empty()) return;
          // If this fails, the node's next check repeats it.
          services_.forwarding_control.submit(state::make_write(state::Kind::ReopenRuns, *lost),
                                              [](const auto&) {});
        });
      });
  if (!is_taken)
    (*shared)(
        fail(ErrorCode::Overloaded, "too many requests are waiting for the disk; retry later"));
}

// ---- The group

rpc::RaftConfiguration RpcService::raft_configuration() {
  raft::Status status = services_.raft.status();
  if (services_.locator.is_stalled()) status.has_leader = false;
  rpc::RaftConfiguration configuration;
  configuration.index = status.configuration_index;
  configuration.answered_by = services_.own_name;
  configuration.recoveries = services_.epoch_guard.history();
  if (!status.has_leader) configuration.why_no_leader = services_.locator.why_no_leader();
  for (const raft::Server& server : status.configuration) {
    const cluster::Peer* peer = services_.peers.find(server.node_name);
    rpc::RaftServer row;
    row.id = server.node_name;
    row.node_name = peer != nullptr ? server.node_name : "(unknown)";
    row.address = services_.peers.rpc_address(server.node_name, server.address);
    row.is_leader = status.has_leader && server.node_name == status.leader_name;
    row.is_voter = server.is_voter;
    row.protocol = "unknown";
    if (peer != nullptr) row.member_status = gossip::to_string(peer->status);
    for (const raft::Status::Follower& follower : status.followers) {
      if (follower.id == server.id) {
        row.lag_entries =
            status.last_log_index - std::min(follower.match_index, status.last_log_index);
        if (follower.heard_at != Duration(0))
          row.silent_for = runner().clock.steady() - follower.heard_at;
      }
    }
    configuration.servers.push_back(std::move(row));
  }
  return configuration;
}

void RpcService::adopt(rpc::Adoption adoption, OnDone done) {
  if (!adoption.voters.empty()) return services_.founder.accept(adoption, std::move(done));
  const auto is_wanted =
      services_.join_target.check_leader(adoption.cluster_id, adoption.recovery_epoch);
  if (!is_wanted) return done(is_wanted);
  services_.raft.adopt(
      adoption.cluster_id, adoption.recovery_epoch,
      [adoption, done = std::move(done)](const Result<void>& adopted) {
        if (adopted) {
          log::info("dkron: This server was accepted into a cluster",
                    {{"cluster_id", adoption.cluster_id}, {"leader", adoption.leader_name}});
        }
        done(adopted);
      });
}

// What one would regret: a server that is alive comes back at once, and without a majority nothing
// can be committed any more, this removal included.
Result<void> RpcService::may_remove(const std::string& name) const {
  if (services_.peers.is_alive_server(name) || name == services_.own_name) {
    return fail(ErrorCode::Conflict,
                "server " + name +
                    " is alive and would be added again. Run `dkron leave` on it, or stop it and "
                    "wait a few seconds until it is marked as failed");
  }
  const cluster::Voters rest =
      cluster::count_voters(services_.raft.status(), services_.peers, services_.own_name, name);
  if (rest.have_majority()) return {};
  return fail(ErrorCode::Conflict,
              "the cluster would lose quorum (after the removal: " + cluster::describe(rest) +
                  "). Start the missing servers first, or use --force");
}

void RpcService::remove_peer(std::string id, bool force, bool is_forwarded, OnDone done) {
  services_.locator.route(
      is_forwarded, std::move(done), [&](OnDone d) { remove_peer_here(id, force, std::move(d)); },
      [&](const std::string& address, OnDone d) {
        services_.client.remove_peer(address, id, force, std::move(d));
      });
}

void RpcService::remove_peer_here(const std::string& id, bool force, OnDone done) {
  const raft::Status status = services_.raft.status();
  const auto server = std::find_if(status.configuration.begin(), status.configuration.end(),
                                   [&id](const raft::Server& s) { return s.node_name == id; });
  if (server == status.configuration.end()) {
    return done(fail(ErrorCode::NotFound,
                     "id \"" + id + "\" was not found in the Raft configuration",
                     ErrorDetail::UnknownServer));
  }
  if (auto allowed = may_remove(id); !allowed && !force) return done(std::move(allowed));
  const cluster::Peer* peer = services_.peers.find(id);
  // It may not come back by itself, so it is told to go. This server itself goes by leave().
  const std::string alive_at =
      services_.peers.is_alive_server(id) && id != services_.own_name ? peer->rpc_address : "";
  services_.raft.remove_server(
      server->id, [this, id, alive_at, done = std::move(done)](const Result<void>& removed) {
        if (removed) log::warning("removed Raft peer", {{"peer", id}});
        if (removed && !alive_at.empty()) {
          services_.client.leave(alive_at, true, [](const Result<void>&) {});
        }
        done(removed);
      });
}

void RpcService::force_leave(std::string node_name, bool force, bool is_forwarded, OnDone done) {
  services_.locator.route(
      is_forwarded, std::move(done),
      [&](OnDone d) { force_leave_after_gossip(node_name, force, std::move(d)); },
      [&](const std::string& address, OnDone d) {
        services_.client.force_leave(address, node_name, force, std::move(d));
      });
}

// The caller may have seen the node fail on a server that heard of it earlier.
void RpcService::force_leave_after_gossip(const std::string& node_name, bool force, OnDone done) {
  if (!services_.peers.is_alive(node_name) || gossip_waits_.size() == kGossipWaitsLimit)
    return force_leave_here(node_name, force, std::move(done));
  const auto timer = gossip_waits_.insert(gossip_waits_.end(), runner().loop.make_timer());
  (*timer)->start(ReturningNodes::kGossipWait, [this, timer, node_name, force, done] {
    force_leave_here(node_name, force, done);
    gossip_waits_.erase(timer);
  });
}

void RpcService::force_leave_here(const std::string& node_name, bool force, OnDone done) {
  if (services_.peers.is_alive(node_name)) {
    return done(fail(ErrorCode::Conflict,
                     "node " + node_name +
                         " is alive. To remove it, run `dkron leave --rpc-addr` with its address"));
  }
  const auto forget = [this, node_name, done](const Result<void>& removed) {
    const bool was_no_server = !removed && removed.error().code == ErrorCode::NotFound;
    if (!removed && !was_no_server) return done(removed);
    auto forgotten = services_.forget_member(node_name);
    done(was_no_server ? std::move(forgotten) : Result<void>());
  };
  remove_peer_here(node_name, force, forget);
}

void RpcService::read_index(bool is_forwarded, OnIndex done) {
  services_.locator.route(
      is_forwarded, std::move(done),
      [this](OnIndex d) {
        services_.raft.barrier([this, d = std::move(d)](const Result<void>& reached) {
          if (!reached) return d(fail(reached.error()));
          d(services_.raft.applied_index());
        });
      },
      [this](const std::string& address, OnIndex d) {
        services_.client.read_index(address, std::move(d));
      });
}

std::uint64_t RpcService::applied_index() const {
  return services_.raft.applied_index();
}

void RpcService::transfer_leadership(std::string node_name, bool is_forwarded, OnDone done) {
  services_.locator.route(
      is_forwarded, std::move(done),
      [&](OnDone d) { services_.hand_over.start(node_name, std::move(d)); },
      [&](const std::string& address, OnDone d) {
        services_.client.transfer_leadership(address, node_name, std::move(d));
      });
}

}  // namespace dkron::server
