#include "sim_server.h"

#include <cstdio>

#include "core/state/views.h"
#include "domain/model/rows.h"
#include "due_index.pb.h"
#include "report.h"
#include "storage/raft/transport/address.h"

namespace dkron::sim {

namespace {

std::string describe(struct raft& raft) {
  std::string text = raft_state_name(raft_state(&raft));
  text += " in term " + std::to_string(raft_current_term(&raft)) + ", group";
  for (unsigned i = 0; i < raft.configuration.n; ++i) {
    const struct raft_server& server = raft.configuration.servers[i];
    text += " " + raft::split_server_address(server.address).node_name;
    if (server.role != RAFT_VOTER) text += " (no vote)";
  }
  return text;
}

}  // namespace

SimServer::SimServer(Environment environment)
    : env_(std::move(environment)), loop_(env_.time), workers_(loop_, env_.random, env_.faults) {
  const SimRunClient::Surroundings world{env_.time,  env_.random, env_.network,
                                         env_.fleet, env_.name,   loop_.poster()};
  nodes_ =
      std::make_unique<SimNodes>(loop_, env_.clock, env_.faults, world, env_.spare,
                                 std::bind_front(&Witness::on_dispatch, &env_.witness), env_.sites);
  auto machine = state::Machine::open(*store_, [this](state::Changes changes, std::uint64_t) {
    loop_.post([this, changes = std::make_shared<state::Changes>(std::move(changes))] {
      on_changes(*changes);
    });
  });
  if (!machine) fail_simulation("the state cannot be opened: " + machine.error().message);
  machine_ = std::move(*machine);
  watched_ = std::make_unique<WatchedMachine>(env_.name, env_.witness, *machine_, env_.store);
  raft_ = std::make_unique<SimRaft>(raft_surroundings(), *watched_);
  raft_->start();
  load_index();
  leader_ = std::make_unique<leader::Leader>(leader_services());
  if (env_.sites.servers_are_nodes)
    nodes_->on_peer_change = std::bind_front(&leader::Leader::on_peer_change, leader_.get());
  leader_->add_duty({.stop = [this] { nodes_->stop(); }});
  leader_->add_duty({[this] {
    store::SetClusterVersionCommand command;
    command.set_version(env_.version);
    // The jobs are too few for runner::DueIndexer, but all rules must keep the index right.
    store::IndexDueTimesCommand due_times;
    due_times.add_blocks(0);
    raft_->propose(
        {state::make_command(state::Kind::SetClusterVersion, command),
         state::make_command(state::Kind::IndexDueTimes, due_times)},
        [](const auto&) {}, false);
  }});
  hand_over_ = std::make_unique<cluster::HandOver>(cluster::HandOver::Services{
      loop_, env_.clock, peers(), [this] { return leader_->launcher().next_due(); },
      std::bind_front(&raft::Node::transfer_leadership, raft_.get())});
  if (env_.sites.has_standby()) add_region_keeper();
  if (env_.sites.has_three_sites()) add_steering();
  loop_.post([this] { leader_->on_raft_change(); });
}

void SimServer::add_region_keeper() {
  region_keeper_ = std::make_unique<cluster::RegionKeeper>(cluster::RegionKeeper::Services{
      loop_, env_.clock, *raft_, peers(),
      [this](raft::Command command, raft::ProposeCallback done) {
        leader_->runner_services().propose({std::move(command)}, std::move(done), false);
      },
      [this](const auto& done) { hand_over_->start("", done); }});
  leader_->add_duty(leader::Duty::of(*region_keeper_));
}

void SimServer::add_steering() {
  steering_ = std::make_unique<cluster::LeaderSteering>(cluster::LeaderSteering::Services{
      loop_, env_.clock, *raft_, peers(), *hand_over_, env_.name, milliseconds(500)});
  leader_->add_duty(leader::Duty::of(*steering_, true));
}

SimServer::~SimServer() {
  loop_.kill();
}

SimRaft::Surroundings SimServer::raft_surroundings() {
  return SimRaft::Surroundings{
      env_.time,
      loop_,
      env_.random,
      env_.faults,
      env_.clock,
      env_.disk,
      env_.network,
      env_.store,
      env_.name,
      env_.is_founder,
      env_.snapshot_threshold_entries,
      env_.trailing_entries,
      env_.find_peer,
      [this] { leader_->on_raft_change(); },
      [this](struct raft& raft) { on_turn(raft); },
      [this](const auto& commands) { env_.witness.on_confirmed(commands); }};
}

void SimServer::on_turn(struct raft& raft) {
  if (env_.witness.traces_raft()) {
    std::string state = describe(raft);
    if (state != traced_state_) {
      std::fprintf(stderr, "%s %s: %s, log up to %llu, committed %llu\n",
                   format_duration(env_.time.now()).c_str(), env_.name.c_str(), state.c_str(),
                   raft_last_index(&raft), raft_commit_index(&raft));
    }
    traced_state_ = std::move(state);
  }
  if (raft_state(&raft) != RAFT_LEADER) return;
  env_.witness.on_leader(env_.name, raft_current_term(&raft), raft_last_index(&raft));
}

void SimServer::stall(bool main, bool raft, Duration pause) {
  if (main) loop_.stall(pause);
  if (raft) raft_->thread().stall(pause);
}

void SimServer::load_index() {
  nodes_->on_change(state::DrainChanged{must(state::read_drained_nodes(store_->reader()))});
  nodes_->on_change(state::RegionsChanged{must(state::read_regions(store_->reader()))});
  if (auto loaded = state::load_index(store_->reader(), &index_); !loaded) {
    fail_simulation("the index cannot be loaded: " + loaded.error().message);
  }
}

leader::Leader::Services SimServer::leader_services() {
  const telemetry::Counter counter = metrics_.counter("sim", "Not looked at.");
  return {.loop = loop_,
          .clock = env_.clock,
          .workers = workers_,
          .random = env_.random,
          .server_zone = TimeZone::utc(),
          .node_name = env_.name,
          .store = *store_,
          .index = index_,
          .raft = *raft_,
          .cluster_version = [this] { return machine_->versions().committed; },
          .propose =
              [this](auto commands, auto done, bool may_linger) {
                if (env_.sites.is_witness(env_.name)) fail_simulation("a witness server proposes");
                raft_->propose(std::move(commands), std::move(done), may_linger);
              },
          .peers = nodes_->peers(),
          .client = nodes_->client(),
          .make_nodes = std::bind_front(&SimNodes::attach, nodes_.get()),
          .executors = executors_,
          .lost_run_timeout = SimNodes::kLostAfter,
          .timings = timings_,
          .counters = {counter, counter, counter},
          .deliver_result =
              [this](auto result, auto done) {
                leader_->results().record_result(std::move(result), std::move(done));
              },
          .process_output = [](std::uint64_t, auto run, auto done) { done(std::move(run)); },
          .check_processor = [](const auto&, const auto&) { return Result<void>(); },
          .own_server = own_server(),
          // With few spare places, the simulator's few jobs also fill their lanes.
          .launch_options = {.catch_up_rate = env_.life % 2 == 0 ? 200U : 0U,
                             .jobs_per_lane = env_.spare / 4},
          .definitions = &machine_->definitions(),
          .is_witness = env_.sites.is_witness(env_.name)};
}

leader::RunRecall::OwnServer SimServer::own_server() {
  if (!env_.sites.servers_are_nodes) return {};
  return {{env_.name, env_.fleet.journal_of(env_.name)},
          [this](Instant since) { return env_.fleet.runs(env_.name).list_known(since); },
          [this] {
            const auto all = must(state::read_recoveries(store_->reader())).list();
            return all.empty() ? Instant() : model::get_time(all.rbegin()->at());
          }};
}

void SimServer::on_changes(const state::Changes& changes) {
  for (const state::Change& change : changes) {
    if (const auto* changed = std::get_if<state::JobChanged>(&change)) index_.apply(*changed);
    if (const auto* deleted = std::get_if<state::JobDeleted>(&change)) index_.apply(*deleted);
    if (std::holds_alternative<state::StateReplaced>(change)) load_index();
    state::notify(*nodes_, change);
    leader_->on_applied(change);
    if (extension_ != nullptr) extension_->on_applied(change);
  }
}

// A result is settled when it was committed, even if the state machine had no use for it.
void SimServer::report(std::uint64_t uid, model::Execution execution,
                       std::function<void(bool)> done) {
  if (env_.sites.is_witness(env_.name)) return done(false);
  leader_->results().record_result(
      {std::move(execution), uid}, [done = std::move(done)](const auto& recorded) {
        const ErrorCode code = recorded ? ErrorCode::Ok : recorded.error().code;
        done(code != ErrorCode::Unavailable && code != ErrorCode::OutcomeUnknown &&
             code != ErrorCode::Overloaded);
      });
}

}  // namespace dkron::sim
