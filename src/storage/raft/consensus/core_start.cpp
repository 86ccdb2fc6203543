// How a Core comes up: libraft's objects in order, our settings, the first log.
#include <climits>

#include "lib/base/assert.h"
#include "lib/base/log.h"
#include "storage/raft/consensus/core_requests.h"
#include "storage/raft/errors.h"
#include "storage/raft/tracer.h"
#include "storage/raft/transport/address.h"

namespace dkron::raft {
namespace {

constexpr unsigned kElectionTimeoutMs = 500;
constexpr unsigned kHeartbeatMs = 100;
constexpr unsigned kInstallSnapshotTimeoutMs = 10 * 1000;
// Short, because GroupChanges promotes only who has caught up.
constexpr unsigned kCatchUpRoundMs = 10 * 1000;
constexpr unsigned kCatchUpRounds = 10;
constexpr unsigned kEntriesOnTheWay = 1024;

}  // namespace

Core::Core(Environment& environment, CoreSetup setup, StateMachine& machine, Shared& shared)
    : environment_(environment),
      options_(std::move(setup.options)),
      begin_(setup.begin),
      machine_(machine),
      shared_(shared),
      address_(server_address(options_.node_name, options_.address)),
      guards_(setup.acknowledged_index, guard_hooks(setup.stored_index)),
      snapshots_(raft_, guards_, machine, options_,
                 [this](std::string_view manifest) { environment_.on_manifest(manifest); }),
      noted_commit_(setup.committed_index),
      changes_(raft_, options_.post, *options_.clock),
      stall_watch_(options_.post, options_.stall_limit),
      answers_(std::make_shared<AnswerBox>(options_.post)) {
  shared_.identity.set(std::move(setup.identity));
}

Core::~Core() = default;

Guards::Hooks Core::guard_hooks(std::uint64_t stored_index) {
  Guards::Hooks hooks;
  hooks.on_loaded = [this](const Guards::Loaded& loaded) {
    snapshots_.on_loaded(loaded);
    keep_committed(loaded);
  };
  hooks.on_snapshot_put = [this](std::uint64_t index, int status) {
    snapshots_.on_put(index, status);
  };
  hooks.on_message = [this](std::uint64_t server_id) { changes_.on_contact(server_id); };
  if (options_.observer != nullptr)
    hooks.meter = &meter_.emplace(*options_.observer, *options_.clock);
  hooks.may_install = [this](const struct raft_message& message) { return may_install(message); };
  // A sole voter applies only what it has stored, so its state is the last copy of what is missing.
  hooks.on_short_log = [this, stored_index](std::uint64_t last_index, bool is_sole_voter) {
    if (last_index >= stored_index && !is_sole_voter && options_.on_state_ahead)
      options_.on_state_ahead(last_index);
  };
  return hooks;
}

// ---- From outside into a group

Result<void> Core::start() {
  linger_timer_ = environment_.make_timer();
  drain_timer_ = environment_.make_timer();
  stall_timer_ = environment_.make_timer();
  tell_timer_ = environment_.make_timer();
  watch_stalls();
  if (begin_ != CoreSetup::Begin::Outside) {
    return start_raft(begin_ == CoreSetup::Begin::Found);
  }
  log::info("raft: This server is not part of a cluster yet");
  publish_status();
  return {};
}

void Core::found(Node::OnDone done) {
  begin_to_belong({new_identity(options_.node_name, options_.cluster_id), true}, done);
}

void Core::adopt(std::uint64_t cluster_id, std::uint64_t recovery_epoch, Node::OnDone done) {
  begin_to_belong({{options_.node_name, cluster_id, recovery_epoch}, false}, done);
}

void Core::bootstrap(std::uint64_t cluster_id, std::vector<InitialVoter> voters,
                     Node::OnDone done) {
  begin_to_belong({{options_.node_name, cluster_id, 0, std::move(voters)}, true}, done);
}

void Core::settle_initial_voter(const std::string& node_name, Node::OnDone done) {
  const auto settle = [&]() -> Result<void> {
    if (const auto error = refusal()) return fail(*error);
    Identity identity = shared_.identity.get();
    clear_directory_id(node_name, &identity);
    auto written = environment_.write_identity({identity, false});
    if (written) shared_.identity.set(std::move(identity));
    return written;
  };
  options_.post([done = std::move(done), result = settle()] { done(result); });
}

// What is on disk decides: once the identity is there, a start goes on with it.
void Core::begin_to_belong(StoredIdentity stored, const Node::OnDone& done) {
  const auto answer = [&](Result<void> result) {
    options_.post([done, result = std::move(result)] { done(result); });
  };
  if (is_stopping_ || fatal_) return answer(fail(*refusal()));
  const Identity present = shared_.identity.get();
  if (present.cluster_id != 0) {
    const bool is_same = (!stored.is_founding || !stored.identity.initial_voters.empty()) &&
                         present.cluster_id == stored.identity.cluster_id &&
                         present.recovery_epoch == stored.identity.recovery_epoch;
    if (is_same) return answer({});
    return answer(fail(ErrorCode::Conflict, "this server already belongs to cluster " +
                                                std::to_string(present.cluster_id)));
  }
  if (stored.identity.cluster_id == 0) {
    return answer(fail(ErrorCode::InvalidArgument, "the cluster ID must not be 0"));
  }
  if (auto written = environment_.write_identity(stored); !written) {
    return answer(fail(written.error()));
  }
  shared_.identity.set(stored.identity);
  auto started = start_raft(stored.is_founding);
  if (!started && !fatal_) set_fatal(started.error());
  answer(std::move(started));
}

Result<void> Core::start_raft(bool is_founding) {
  if (auto initialised = init(); !initialised) return initialised;
  configure();
  if (is_founding) {
    if (auto founded = write_first_log(); !founded) return founded;
  }
  const int status = raft_start(&raft_);
  if (guards_.tripped()) return fail(*guards_.tripped());
  if (fatal_) return fail(*fatal_);
  if (status != 0) return fail(start_error(status, raft_errmsg(&raft_), options_.directory));
  is_started_ = true;
  if (is_founding) campaign_early();
  histories_.record(machine_.applied_index(), machine_.history());
  if (auto applied = apply_committed(); !applied) return applied;
  shared_.applied_index = machine_.applied_index();
  // From here on a leader may shorten the tail that the last end had recorded.
  if (auto removed = environment_.remove_acknowledged(); !removed) return removed;
  if (raft_.configuration.n == 0) {
    log::info("raft: Waiting for the leader to add this server",
              {{"cluster_id", shared_.identity.get().cluster_id}});
  }
  snapshots_.update();
  publish_status();
  return {};
}

Result<void> Core::init() {
  auto io = environment_.open_io(shared_.identity.get());
  if (!io) return fail(io.error());
  fill_fsm();
  const std::uint64_t id = server_id(options_.node_name);
  const int status = raft_init(&raft_, *io, &fsm_, id, address_.c_str());
  if (status != 0) return fail(start_error(status, raft_errmsg(&raft_), options_.directory));
  has_raft_ = true;
  raft_.tracer = log_tracer();
  guards_.install(raft_, **io);
  return {};
}

void Core::configure() {
  const auto factor = static_cast<unsigned>(options_.multiplier);
  raft_set_election_timeout(&raft_, kElectionTimeoutMs * factor);
  raft_set_heartbeat_timeout(&raft_, kHeartbeatMs * factor);
  raft_set_pre_vote(&raft_, true);
  raft_set_install_snapshot_timeout(&raft_, kInstallSnapshotTimeoutMs);
  raft_set_max_catch_up_round_duration(&raft_, kCatchUpRoundMs);
  raft_set_max_catch_up_rounds(&raft_, kCatchUpRounds);
  raft_set_max_inflight_entries(&raft_, kEntriesOnTheWay);
  // Snapshots::update() steers both.
  raft_set_snapshot_threshold(&raft_, UINT_MAX);
  raft_set_snapshot_trailing(&raft_, static_cast<unsigned>(options_.trailing_entries));
}

// Between the opening of the log and its start, the one place where a configuration may be written
// without consensus: the first one of a new group. See identity.h for the order of the writes.
Result<void> Core::write_first_log() {
  Identity identity = shared_.identity.get();
  std::vector<InitialVoter> voters = identity.initial_voters;
  if (voters.empty()) voters.push_back({options_.node_name, options_.address});
  struct raft_configuration configuration;
  raft_configuration_init(&configuration);
  int status = 0;
  for (const InitialVoter& voter : voters) {
    const std::string address = server_address(voter.node_name, voter.address);
    status = raft_configuration_add(&configuration, server_id(voter.node_name), address.c_str(),
                                    RAFT_VOTER);
    if (status != 0) break;
  }
  if (status == 0) status = raft_bootstrap(&raft_, &configuration);
  raft_configuration_close(&configuration);
  if (status != 0) return fail(start_error(status, raft_errmsg(&raft_), options_.directory));
  clear_directory_id(options_.node_name, &identity);
  if (auto written = environment_.write_identity({identity, false}); !written) {
    return written;
  }
  shared_.identity.set(identity);
  log::info("raft: Bootstrapped a new cluster",
            {{"cluster_id", identity.cluster_id}, {"voters", voters.size()}});
  return {};
}

// A new cluster has no leader to wait for, so its first voter skips the election timeout.
void Core::campaign_early() {
  if (raft_state(&raft_) != RAFT_FOLLOWER || raft_.configuration.servers[0].id != raft_.id) return;
  raft_.follower_state.randomized_election_timeout = raft_.heartbeat_timeout / 2;
}

}  // namespace dkron::raft
