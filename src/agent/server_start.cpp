// How a server comes up: what a recovery left to do, state and log, the parts of a leader, the API.
#include <utility>

#include "agent/api_listener.h"
#include "agent/server_daemon.h"
#include "base/log.h"
#include "base/random.h"
#include "model/rows.h"
#include "node/run_spans.h"
#include "raft/identity.h"
#include "raft/offline_log.h"
#include "recover/ingest.h"
#include "recover/left_behind.h"
#include "recover/online/live_group.h"
#include "recover/outdated_mark.h"
#include "recover/recovery.h"
#include "state/views.h"

namespace dkron::agent {

Result<void> ServerDaemon::open() {
  auto opened = open_all();
  if (!opened && opened.error().code == ErrorCode::Corrupt) {
    log::error(
        "agent: the data directory is damaged. When other servers lead, empty it and start again: "
        "everything comes from them. Else `dkron recover` says what is damaged, and goes on with "
        "what is whole");
  }
  return opened;
}

Result<void> ServerDaemon::open_all() {
  // First, since a refused start is to leave nothing in there.
  auto opened = raft::check_not_of_dkron4(config().data_dir / "raft");
  if (!opened) return opened;
  opened = core_.open_local(
      {[this](rpc::RunResult result, auto done) {
         take_result(std::move(result), std::move(done));
       },
       [this](std::uint64_t uid, const model::Execution& e) { news_->on_begin(uid, e); },
       [this](std::uint64_t uid, const model::Execution& e) { propose_started(uid, e); },
       [this](bool stalled) { instruments_.on_journal_stall(stalled); }});
  if (!opened) return opened;
  opened = recover();
  joins_only_ = recover::joins_only(config().data_dir);
  if (opened) opened = open_state();
  if (opened) opened = open_raft();
  if (!opened) {
    log::fatal("agent: Raft layer failed to start", {{"error", opened.error()}});
    return fail(opened.error().code, "");
  }
  open_leader();
  if (opened = read_state(); !opened) return opened;
  if (opened = open_calls(); !opened) return opened;
  if (opened = open_api(); !opened) return opened;
  auto left_behind = recover::read_left_behind(config().data_dir / "raft");
  if (!left_behind) return fail(left_behind.error());
  left_behind_ = std::move(left_behind->servers);
  opened_at_ = system_clock().steady();
  leaderless_->start();
  founder_->start();
  // The role may have changed before anybody listened.
  core_.loop().post([this] { on_raft_change(); });
  return {};
}

Result<void> ServerDaemon::recover() {
  const Path& data = config().data_dir;
  const bool was_cut_off = recover::is_decided(data);
  auto recovered = recover::check_before_recovery(data, config().node_name, core_.client_tls());
  if (!recovered) return recovered;
  recovered =
      recover::recover_at_start(data, config().node_name, core_.addresses().rpc(), system_clock());
  if (recovered && was_cut_off) recovered = recover::check_after_recovery(data, core_.client_tls());
  if (!recovered) return recovered;
  return recover::check_not_outdated(data);
}

Result<void> ServerDaemon::open_state() {
  auto store = store::Store::open(config().data_dir / "store");
  if (!store) return fail(store.error());
  store_ = std::move(*store);
  // Changes of the log's replay wait in the loop's queue until everything is built.
  auto machine = state::Machine::open(*store_, [this](state::Changes changes, std::uint64_t index) {
    core_.loop().post(
        [this, index, changes = std::make_shared<state::Changes>(std::move(changes))] {
          on_changes(*changes, index);
        });
  });
  if (!machine) return fail(machine.error());
  machine_ = std::move(*machine);
  return {};
}

// What was decided by force is told at every start, for as long as the cluster lives.
// All that is kept of it in memory.
Result<void> ServerDaemon::read_state() {
  if (auto loaded = state::load_index(store_->reader(), &index_); !loaded) return loaded;
  auto cluster = state::read_cluster(store_->reader());
  if (!cluster) return fail(cluster.error());
  is_paused_ = cluster->paused();
  return read_recoveries();
}

Result<void> ServerDaemon::read_recoveries() {
  auto recoveries = state::read_recoveries(store_->reader());
  if (!recoveries) return fail(recoveries.error());
  recoveries_ = {};
  for (const store::Recovery& recovery : recoveries->list()) {
    recoveries_.sentences.push_back(state::describe(recovery));
    recoveries_.digest = recovery.digest();
    recoveries_.partings.push_back(
        {model::get_time(recovery.at()),
         recover::length_at(recovery.kept_index(), recoveries_.partings.size())});
    log::info("dkron: " + recoveries_.sentences.back());
  }
  return {};
}

Result<void> ServerDaemon::open_raft() {
  const Path raft_directory = config().data_dir / "raft";
  led_periods_.open(raft_directory, raft::last_news(raft_directory));
  raft::Options options;
  options.directory = config().data_dir / "raft";
  options.node_name = config().node_name;
  options.address = core_.addresses().rpc();
  options.bootstrap =
      !joins_only_ && (config().bootstrap_expect == 1 || config().bootstrap || config().devmode);
  options.multiplier = config().raft_multiplier;
  options.post = core_.loop().poster();
  options.observer = &instruments_.raft();
  options.on_fatal = core_.options().on_fatal;
  options.on_change = [this] { on_raft_change(); };
  options.dial = [this](const raft::Server& server, std::function<void(Result<UniqueFd>)> done) {
    core_.dial(server.node_name, server.address, std::move(done));
  };
  options.on_contact = [this](const raft::Server& server) {
    core_.on_contact(server.node_name, server.address);
  };
  auto raft = raft::Node::open(std::move(options), *machine_);
  if (!raft) return fail(raft.error());
  raft_ = std::move(*raft);
  return {};
}

void ServerDaemon::open_leader() {
  processing_ = std::make_unique<leader::Processing>(core_.loop(), *store_, core_.metrics());
  news_ = std::make_unique<leader::RunNews>(core_.loop(), *store_, index_, config().node_name,
                                            config().notifications);
  remote_ = std::make_unique<leader::RemoteRuns>(remote_services());
  nodes_ = std::make_unique<leader::ClusterNodes>(config().node_name, core_.peers(),
                                                  core_.own_runs(), *remote_, system_random());
  launcher_ = std::make_unique<runner::Launcher>(runner_services(), groups_);
  runner_ = std::make_unique<runner::Runner>(runner_services(), groups_);
  leaderless_ = std::make_unique<cluster::Leaderless>(cluster::Leaderless::Services{
      core_.loop(), system_clock(), *raft_, core_.peers(), config().node_name, led_periods_,
      [this](std::string why) {
        // One for all.
        const auto servers = core_.peers().alive_servers();
        const bool is_first = std::all_of(
            servers.begin(), servers.end(),
            [this](const cluster::Peer* peer) { return config().node_name <= peer->name; });
        if (is_first) news_->on_no_leader(std::move(why));
      }});
  recall_ = std::make_unique<leader::RunRecall>(leader::RunRecall::Services{
      runner_services(),
      {config().node_name, core_.own_runs().runs().journal_id()},
      [this](Instant since) { return core_.own_runs().runs().list_known(since); },
      core_.peers(),
      core_.client(),
      [this] {
        return recoveries_.partings.empty() ? Instant() : recoveries_.partings.back().at;
      }});
  office_ = std::make_unique<leader::Office>(leader::Office::Services{
      *raft_, runner_services(), *launcher_, *runner_, [this] { on_taken(); },
      [this] { on_lost(); }, &core_.timings(),
      [this](leader::RunRecall::OnDone done) { recall_->start(std::move(done)); }});
  hand_over_ = std::make_unique<cluster::HandOver>(cluster::HandOver::Services{
      core_.loop(), system_clock(), core_.peers(), [this] { return launcher_->next_due(); },
      [this](raft::Successor successor, cluster::HandOver::OnDone done) {
        raft_->transfer_leadership(std::move(successor), std::move(done));
      }});
  control_ = std::make_unique<leader::LeaderControl>(leader::LeaderControl::Services{
      runner_services(), groups_, core_.executors(), [this] { return leads(); },
      [this] { return raft_->status().leader_name; },
      [this](const std::string& name, const auto& settings) {
        return processing_->check(name, settings);
      }});
  timed_control_ = std::make_unique<leader::TimedControl>(*control_, core_.timings());
  log_ = std::make_unique<server::AppliedLog>(core_.loop(), system_clock(),
                                              [this] { return raft_->applied_index(); });
  forwarding_ = std::make_unique<server::ForwardingControl>(server::ForwardingControl::Services{
      core_.loop(), system_clock(), *timed_control_, core_.client(),
      [this] { return leader_address(); },
      [this] { return !is_stopping_ && leaderless_->is_leader_near(); },
      [this] { return why_no_leader(); }, *log_, [this] { return control_->check_may_wait(); },
      [this](const state::StartedRun& run, auto done) {
        control_->wait_for_run(run, std::move(done));
      }});
  founder_ = std::make_unique<cluster::Founder>(cluster::Founder::Services{
      core_.loop(), system_clock(), core_.peers(), core_.client(), config().node_name,
      joins_only_ ? 0 : config().bootstrap_expect, joins_only_,
      [this] { return raft_->status().role == raft::Status::Role::Outside; },
      [this](rpc::OnDone done) { found(std::move(done)); }});
  keeper_ = std::make_unique<cluster::GroupKeeper>(cluster::GroupKeeper::Services{
      core_.loop(), system_clock(), *raft_, core_.peers(), core_.client(), config().node_name,
      config().dead_server_limit});
  snapshots_ = std::make_unique<leader::SnapshotSchedule>(
      leader::SnapshotSchedule::Services{core_.loop(), system_clock(), core_.workers(), *store_,
                                         core_.metrics(), [this] { return describe_state(); }},
      config().snapshots);
}

Result<void> ServerDaemon::open_calls() {
  node_calls_ = std::make_unique<node::NodeCalls>(
      core_.own_runs(), [this](bool force, rpc::OnDone done) { leave(force, std::move(done)); });
  server_calls_ = std::make_unique<server::ServerCalls>(server::ServerCalls::Services{
      config().node_name,
      runner_services(),
      *raft_,
      core_.peers(),
      core_.client(),
      *timed_control_,
      *forwarding_,
      core_.own_runs(),
      *remote_,
      *founder_,
      *hand_over_,
      [this] { return leads(); },
      [this] { return stands_still(); },
      [this] { return leader_address(); },
      [this] { return why_no_leader(); },
      [this](rpc::Adoption adoption, rpc::OnDone done) { adopt(adoption, std::move(done)); },
      [this](const std::string& name) {
        return core_.membership().serf().force_leave(name, false);
      },
      recoveries_,
      *processing_,
      core_.timings(),
      [this](const rpc::Standing& asker) { return meet(asker); }});
  jobless_runs_ = std::make_unique<server::JoblessRuns>(server::JoblessRuns::Services{
      index_, core_.peers(), core_.own_runs(), core_.client(), config().node_name});
  reads_ = std::make_unique<server::ConsistentReads>(
      server::ConsistentReads::Services{*log_, [this](rpc::ServerService::OnIndex done) {
                                          server_calls_->read_index(false, std::move(done));
                                        }});
  auto opened = core_.open_calls(
      {node_calls_.get(), server_calls_.get(),
       [this](UniqueFd connection, const std::string&) { raft_->accept(std::move(connection)); },
       [this] { return tags(); }, [this](const std::string& name) { on_peer_change(name); },
       [this] { refresh_metrics(); }, [this] { return leaderless_->may_lead(); },
       [this] { return standing(); }});
  return opened ? core_.join() : opened;
}

// Also members that gossip refuses, since addresses change, and the list goes when the group grows.
std::vector<raft::Server> ServerDaemon::left_behind() {
  std::vector<raft::Server> servers = left_behind_;
  for (const api::Member& member : core_.membership().refused()) {
    const std::string address = cluster::tag_of(member.tags, "rpc_addr");
    if (!address.empty())
      servers.push_back({raft::server_id(member.name), member.name, address, true});
  }
  return servers;
}

rpc::Standing ServerDaemon::standing() const {
  const raft::Status status = raft_->status();
  const raft::Identity identity = raft_->identity();
  rpc::Standing standing;
  standing.node_name = config().node_name;
  standing.digest = recoveries_.digest;
  standing.last_term = status.term;
  standing.last_index = status.last_log_index;
  standing.cluster_id = identity.cluster_id;
  standing.recovery_epoch = identity.recovery_epoch;
  standing.has_leader = status.has_leader;
  standing.led = led_periods_.list();
  standing.address = core_.addresses().rpc();
  return standing;
}

rpc::Standing ServerDaemon::meet(const rpc::Standing& asker) {
  rpc::Standing own = standing();
  own.gives_way = left_behind_watch_ != nullptr && left_behind_watch_->meet(asker);
  core_.hear_of(asker);
  return own;
}

// A server that joins learns with its cluster that it was recovered.
void ServerDaemon::watch_left_behind() {
  if (left_behind_watch_ != nullptr || raft_->identity().recovery_epoch == 0) return;
  const auto own = [this] {
    const raft::Identity identity = raft_->identity();
    return recover::RecoveredGroup{identity.cluster_id, identity.recovery_epoch,
                                   recoveries_.partings, raft_->status().last_log_index,
                                   leaderless_->is_leader_near()};
  };
  left_behind_watch_ =
      std::make_unique<recover::LeftBehindWatch>(recover::LeftBehindWatch::Services{
          core_.loop(), system_clock(), core_.client(), own, [this] { return standing(); },
          [this] { return left_behind(); },
          [this](const recover::FoundServer& led) {
            core_.give_way({ErrorCode::Conflict, recover::give_way_text(led, config().data_dir)});
          }});
}

Result<void> ServerDaemon::open_api() {
  http_watch_ = std::make_unique<HttpWatch>(core_.metrics(), core_.traces());
  api_ = std::make_unique<api::Api>(api_services());
  auto http = listen_for_api(core_, *api_);
  if (!http) return fail(http.error());
  http_ = std::move(*http);
  log::info("agent: usage report client disabled");  // There is none.
  log::info("dkron: monitoring leadership");
  return {};
}

}  // namespace dkron::agent
