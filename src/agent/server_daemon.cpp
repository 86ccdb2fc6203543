#include "agent/server_daemon.h"

#include <algorithm>

#include "base/log.h"
#include "base/random.h"
#include "node/run_spans.h"
#include "recover/left_behind.h"
#include "runner/report.h"
#include "server/process_variables.h"
#include "state/views.h"

namespace dkron::agent {
namespace {

constexpr Duration kMeetLimit = seconds(2);
constexpr Duration kMeetLook = milliseconds(20);

api::Busy to_busy(rpc::ActiveRuns runs) {
  return {std::move(runs.executions), std::move(runs.partial_because)};
}

}  // namespace

ServerDaemon::ServerDaemon(net::Loop& loop, DaemonOptions options, Addresses addresses)
    : core_(loop, std::move(options), std::move(addresses)),
      groups_(system_clock()),
      instruments_(core_.metrics(), std::string(version())),
      meet_timer_(loop.make_timer()),
      stop_timer_(loop.make_timer()) {}

ServerDaemon::~ServerDaemon() {
  close_raft();
  core_.stop_workers();
}

// ---- What the parts need

runner::Services ServerDaemon::runner_services() {
  return runner::Services{core_.loop(),
                          system_clock(),
                          core_.workers(),
                          *store_,
                          index_,
                          *nodes_,
                          [this](auto commands, auto callback, bool may_linger) {
                            propose(std::move(commands), std::move(callback), may_linger);
                          },
                          TimeZone::local(),
                          system_random(),
                          instruments_.runner_counters()};
}

leader::RemoteRuns::Services ServerDaemon::remote_services() {
  return leader::RemoteRuns::Services{
      core_.loop(),
      system_clock(),
      core_.peers(),
      core_.client(),
      [this] { return raft_->identity(); },
      config().lost_run_limit,
      [this](std::uint64_t uid, const model::Execution& e) { news_->on_begin(uid, e); },
      [this](std::uint64_t uid, const model::Execution& e) { propose_started(uid, e); },
      [this](std::uint64_t uid, model::Execution execution, auto answered) {
        take_result({std::move(execution), uid},
                    [answered = std::move(answered)](const auto&) { answered(); });
      },
      [this](const state::AttemptOpened& attempt, Task stays) {
        runner_->move(attempt, std::move(stays));
      },
      config().run_offers};
}

void ServerDaemon::propose(std::vector<raft::Command> commands, raft::ProposeCallback callback,
                           bool may_linger) {
  // What waits behind a full disk would wait without end, and nobody would know why.
  if (store_->is_out_of_space()) {
    core_.loop().post([callback = std::move(callback)] {
      callback(fail(ErrorCode::Overloaded, "the disk is full"));
    });
    return;
  }
  raft_->propose(std::move(commands), instruments_.measured_proposal(std::move(callback)),
                 may_linger);
}

// A start that is not recorded is only not shown; the result tells it again.
void ServerDaemon::propose_started(std::uint64_t uid, const model::Execution& execution) {
  if (!office_->is_held()) return;
  propose({runner::started_command(uid, execution)},
          telemetry::timed(core_.timings().set_execution,
                           [](const Result<std::vector<raft::Outcome>>&) {}),
          true);
}

void ServerDaemon::take_result(rpc::RunResult result, rpc::ServerService::OnResult done) {
  server_calls_->take_result(std::move(result), false,
                             telemetry::timed(core_.timings().execution_done, std::move(done)));
}

bool ServerDaemon::stands_still() const {
  return store_->is_out_of_space() && core_.peers().alive_servers().size() > 1;
}

std::string ServerDaemon::why_no_leader() const {
  return stands_still() ? "the disk of this server is full: ask another one" : leaderless_->why();
}

// As they told it last; they are asked once a second.
std::string ServerDaemon::leader_by_others() {
  const Duration now = system_clock().steady();
  if (now < ask_others_at_) return leader_by_others_;
  ask_others_at_ = now + seconds(1);
  const auto on_answer = [this](const Result<rpc::RaftConfiguration>& answer) {
    if (!answer) return;
    for (const rpc::RaftServer& server : answer->servers) {
      if (server.is_leader && server.id != config().node_name) leader_by_others_ = server.address;
    }
  };
  for (const cluster::Peer* peer : core_.peers().alive_servers()) {
    if (peer->name != config().node_name)
      core_.client().raft_configuration(peer->rpc_address, on_answer);
  }
  return leader_by_others_;
}

std::string ServerDaemon::leader_address() {
  if (stands_still()) return leader_by_others();
  const raft::Status status = raft_->status();
  if (!status.has_leader || status.leader_name == config().node_name) return {};
  const auto& servers = status.configuration;
  const auto leader = std::find_if(
      servers.begin(), servers.end(),
      [&status](const raft::Server& server) { return server.node_name == status.leader_name; });
  return core_.peers().rpc_address(status.leader_name,
                                   leader != servers.end() ? leader->address : std::string());
}

std::map<std::string, std::string> ServerDaemon::tags() const {
  auto tags = member_tags(config(), core_.addresses());
  const raft::Identity identity = raft_->identity();
  if (identity.cluster_id != 0) {
    tags[std::string(cluster::kClusterIdTag)] = std::to_string(identity.cluster_id);
  }
  if (identity.recovery_epoch != 0) {
    tags[std::string(cluster::kRecoveryEpochTag)] = std::to_string(identity.recovery_epoch);
  }
  if (joins_only_) tags.erase("expect");  // It founds nothing with others.
  if (leaves_for_good_) tags[std::string(cluster::kLeavingTag)] = "true";
  return tags;
}

api::Services ServerDaemon::api_services() {
  api::Services services{
      core_.loop(), core_.request_workers(), system_clock(), *forwarding_, index_, *store_};
  services.node_name = config().node_name;
  services.version = version();
  services.ui_enabled = config().ui;
  services.data_directory = config().data_dir;
  services.members = [this] { return core_.membership().members(); };
  services.gossip_status = [this] { return core_.membership().status(); };
  services.manage_keys = [this](auto action, const std::string& key, auto done) {
    core_.membership().manage_keys(action, key, std::move(done));
  };
  services.health = [this] { return health(); };
  services.validate = [this](const model::Job& job) { return control_->validate(job); };
  services.warnings = [this](const model::Job& job) { return control_->warnings(job); };
  services.busy = [this](auto done) { list_busy(std::move(done)); };
  services.peers = [this](auto done) { list_peers(std::move(done)); };
  services.read_output = [this](const std::string& node, const model::RunKey& run,
                                std::uint64_t offset, std::uint64_t newest_bytes, auto done) {
    read_output(node, run, offset, newest_bytes, std::move(done));
  };
  services.cancel_jobless = [this](const std::string& job, const std::string& by, auto done) {
    jobless_runs_->cancel(job, by, std::move(done));
  };
  services.leave = [this](auto done) { leave(false, std::move(done)); };
  services.catch_up = [this](auto done) { reads_->wait(std::move(done)); };
  services.is_paused = [this] { return is_paused_; };
  services.on_answered = [this](const api::Answered& a) { http_watch_->on_answered(a); };
  services.describe_state = [this] { return describe_state(); };
  services.scratch_directory = config().data_dir;
  services.variables = [this]() -> std::function<std::string()> {
    server::ProcessVariables variables{core_.options().command_line, config().node_name,
                                       office_->is_held()};
    return [this, variables = std::move(variables)] {
      return server::variables_text(variables, store_->reader());
    };
  };
  if (config().enable_prometheus) {
    services.refresh_metrics = [this] { core_.refresh_metrics(); };
    services.metrics = [this] { return core_.metrics().text(); };
  }
  return services;
}

archive::Meta ServerDaemon::describe_state() const {
  const raft::Status status = raft_->status();
  archive::Meta meta;
  meta.version = version();
  meta.cluster_id = raft_->identity().cluster_id;
  meta.term = status.term;
  meta.servers = status.configuration;
  meta.time = system_clock().wall();
  return meta;
}

// The leader follows all runs of the cluster; without one it is only known what runs here.
void ServerDaemon::list_busy(std::function<void(api::Busy)> done) {
  if (leads()) {
    done = telemetry::timed(core_.timings().active_executions, std::move(done));
    return done(to_busy(server_calls_->active_executions()));
  }
  const std::string leader = leader_address();
  const auto own = [this](const std::string& why) {
    return api::Busy{core_.own_runs().runs().running(), why};
  };
  if (leader.empty()) return done(own(leaderless_->why()));
  core_.client().active_executions(leader, seconds(5), [done, own](Result<rpc::ActiveRuns> runs) {
    done(runs ? to_busy(std::move(*runs))
              : own("the leader did not answer: " + runs.error().message));
  });
}

// As the leader sees them; as this server does when nobody leads, or the leader does not answer.
void ServerDaemon::list_peers(std::function<void(const model::RaftConfiguration&)> done) {
  const std::string leader = leads() ? "" : leader_address();
  if (leader.empty()) return done(server_calls_->raft_configuration());
  core_.client().raft_configuration(
      leader, [this, done = std::move(done)](const Result<rpc::RaftConfiguration>& answer) {
        done(answer ? *answer : server_calls_->raft_configuration());
      });
}

void ServerDaemon::read_output(const std::string& node, const model::RunKey& run,
                               std::uint64_t offset, std::uint64_t newest_bytes,
                               rpc::NodeService::OnOutput done) {
  if (node == config().node_name)
    return core_.own_runs().read_output(run, offset, newest_bytes, std::move(done));
  const cluster::Peer* peer = core_.peers().find(node);
  if (peer == nullptr || !peer->is_alive() || peer->rpc_address.empty()) {
    return done(fail(ErrorCode::Unavailable, "the node " + node + " cannot be reached"));
  }
  core_.client().read_output(peer->rpc_address, run, offset, newest_bytes, std::move(done));
}

void ServerDaemon::refresh_metrics() {
  instruments_.show({raft_->status(), office_->is_held(), index_.size(),
                     core_.own_runs().runs().active(), nodes_->waiting(), launcher_->held_back()});
  snapshots_->refresh_metrics();
}

void ServerDaemon::dump_metrics() {
  core_.dump_metrics();
}

api::Health ServerDaemon::health() const {
  const raft::Status status = raft_->status();
  api::Health health;
  health.is_leader = leads();
  // A leader that has not yet taken office cannot do what is asked of it.
  const bool is_taking = status.role == raft::Status::Role::Leader && !office_->is_held();
  // Who waits for its data would be taken for done by whoever replaces one server after the other.
  const bool votes = std::ranges::any_of(status.configuration, [this](const raft::Server& server) {
    return server.is_voter && server.node_name == config().node_name;
  });
  health.is_ready = status.has_leader && votes && !is_taking && !is_stopping_;
  health.is_stopping = is_stopping_;
  health.leader = status.has_leader && !stands_still() ? status.leader_name : "";
  health.raft_state = to_string(status.role);
  if (!votes) health.why_not_ready = "this server does not vote yet: it is getting its data";
  if (!status.has_leader) health.why_not_ready = leaderless_->why();
  if (store_->is_out_of_space()) {
    health.is_ready = false;
    health.why_not_ready = "the disk is full";
  }
  return health;
}

// ---- Becoming part of a cluster

void ServerDaemon::found(rpc::OnDone done) {
  raft_->found([done = std::move(done)](const Result<void>& founded) { done(founded); });
}

void ServerDaemon::adopt(const rpc::Adoption& adoption, rpc::OnDone done) {
  raft_->adopt(adoption.cluster_id, adoption.recovery_epoch,
               [adoption, done = std::move(done)](const Result<void>& adopted) {
                 if (adopted) {
                   log::info(
                       "dkron: this server belongs to a cluster from now on",
                       {{"cluster_id", adoption.cluster_id}, {"leader", adoption.leader_name}});
                 }
                 done(adopted);
               });
}

// ---- News

void ServerDaemon::on_raft_change() {
  if (http_ == nullptr) return;  // Looked at when everything is built.
  instruments_.on_role(raft_->status().role);
  look_at_office();
  keeper_->look();
  leaderless_->look();
  watch_left_behind();
  const raft::Status status = raft_->status();
  const auto voters = std::count_if(status.configuration.begin(), status.configuration.end(),
                                    [](const raft::Server& server) { return server.is_voter; });
  if (voters > 1 && !std::exchange(has_grown_, true)) {
    left_behind_.clear();
    core_.workers().try_post(
        [raft = config().data_dir / "raft"] { recover::forget_left_behind(raft); });
  }
  api_->events().on_leader(status.has_leader ? status.leader_name : "");
  const std::uint64_t cluster_id = raft_->identity().cluster_id;
  if (std::exchange(told_cluster_id_, cluster_id) == cluster_id) return;
  core_.own_runs().set_cluster_id(cluster_id);
  core_.refresh_tags();
}

// A server that has just started knows no nodes yet, and what is due would find none to run on. So
// it takes office when it has met as many as there were, or when it has waited for them.
void ServerDaemon::look_at_office() {
  const bool has_waited = system_clock().steady() - opened_at_ >= kMeetLimit;
  if (!may_take_office_ && !has_waited && !core_.membership().has_met_others()) {
    meet_timer_->start(kMeetLook, [this] { look_at_office(); });
    return;
  }
  may_take_office_ = true;
  office_->on_role_change();
}

void ServerDaemon::on_peer_change(const std::string& name) {
  if (http_ == nullptr) return;
  remote_->on_peer_change(name);
  recall_->on_peer_change(name);
  api_->events().on_member(name);
  const Duration since = system_clock().steady();
  keeper_->look();
  core_.timings().reconcile_member.observe(system_clock().steady() - since);
  founder_->look();
}

void ServerDaemon::on_taken() {
  if (is_stopping_) hand_on();
  instruments_.scheduler_started();
  core_.membership().reach_failed();  // The election may be the end of a partition.
  const Duration since = system_clock().steady();
  keeper_->start();  // Looks at all members.
  core_.timings().reconcile.observe(system_clock().steady() - since);
  snapshots_->start();
}

void ServerDaemon::on_lost() {
  keeper_->stop();
  snapshots_->stop();
  recall_->stop();
  remote_->stop();
}

void ServerDaemon::on_changes(const state::Changes& changes, std::uint64_t index) {
  if (http_ == nullptr) return;  // The start failed.
  for (const state::Change& change : changes) {
    std::visit([this](const auto& c) { on_change(c); }, change);
  }
  api_->events().on_changes(changes, index);
  log_->look();
}

void ServerDaemon::on_change(const state::JobChanged& change) {
  if (change.definition_changed && office_->is_held()) {
    state::JobSummary before;
    const bool is_known = index_.find(change.summary.uid, &before);
    instruments_.on_job_change(is_known ? &before : nullptr, change.summary);
  }
  index_.apply(change);
  launcher_->on_change(change);
}

void ServerDaemon::on_change(const state::JobDeleted& change) {
  index_.apply(change);
  launcher_->on_change(change);
  control_->on_change(change);
  remote_->on_change(change);
  instruments_.on_change(change);
  core_.job_instruments().forget(change.name);
}

void ServerDaemon::on_change(const state::AttemptOpened& change) {
  control_->on_change(change);
  runner_->on_change(change);
  if (office_->is_held()) news_->on_change(change);
}

void ServerDaemon::on_change(const state::AttemptMoved& change) {
  remote_->on_change(change);
  runner_->on_change(change);
}

void ServerDaemon::on_change(const state::RunTooLong& change) {
  if (office_->is_held()) news_->on_change(change);
}

void ServerDaemon::on_change(const state::AttemptFinished& change) {
  control_->on_change(change);
  remote_->on_change(change);
  runner_->on_change(change);
  if (!office_->is_held()) return;
  instruments_.on_change(change);
  news_->on_change(change);
  const model::Execution& run = change.execution;
  if (core_.traces() != nullptr && !change.was_told) core_.traces()->add(node::to_span(run));
  if (run.node_name.empty())
    log::error("job: Error running job", {{"job", run.job_name}, {"error", "no node matches"}});
  if (!run.started_at.is_zero() && !change.was_told)
    core_.timings().remote_run.observe(run.finished_at - run.started_at);
}

void ServerDaemon::on_change(const state::InstantsSkipped& change) {
  if (!office_->is_held()) return;
  instruments_.on_change(change);
  news_->on_change(change);
  if (change.reason == store::LedgerRow::CONCURRENCY)
    log::info("job: Skipping concurrent execution (found running execution in storage)",
              {{"job", change.job_name}});
}

void ServerDaemon::on_change(const state::PauseChanged& change) {
  is_paused_ = change.paused;
  log::info(change.paused ? "agent: New job submissions paused"
                          : "agent: New job submissions resumed");
}

// At the start the index is loaded behind the restore, so it has everything already.
void ServerDaemon::on_change(const state::StateReplaced& change) {
  log::info("dkron: the state was replaced by that of a snapshot");
  if (auto read = read_state(); !read) core_.options().on_fatal(read.error());
  control_->on_change(change);
  office_->on_state_replaced();
}

}  // namespace dkron::agent
