#include "fencing_raft_process.h"

#include <algorithm>
#include <utility>

#include "coordination/cluster/membership.h"
#include "coordination/cluster/survey_targets.h"
#include "coordination/rpc/client/fake_client.h"
#include "report.h"
#include "roles/leader/leader.h"

namespace dkron::sim {

class RaftProcess::KeeperClient final : public rpc::test::FakeClient {
 public:
  explicit KeeperClient(RaftProcess& own) : own_(own) {}

  void adopt(const std::string& to, rpc::Adoption adoption, rpc::OnDone done) override {
    own_.call<void>(to, kRepeatableLimit, std::move(done),
                    [adoption](FencingProcess& process, const auto& respond) {
                      auto* other = dynamic_cast<RaftProcess*>(&process);
                      if (other == nullptr) return respond(fail(ErrorCode::Unavailable, "fenced"));
                      const auto allowed = other->host_.join_target.check_leader(
                          adoption.cluster_id, adoption.recovery_epoch);
                      if (!allowed) return respond(allowed);
                      other->raft_.adopt(adoption.cluster_id, adoption.recovery_epoch, respond);
                    });
  }
  void standing(const std::string& to, const rpc::Standing& own, OnStanding done) override {
    rpc::RecoveryClient& client = own_;
    client.probe(to, own, kRepeatableLimit, std::move(done));
  }

 private:
  RaftProcess& own_;
};

RaftProcess::RaftProcess(FencingWorld& world, FencingHost& host)
    : FencingProcess(world, host),
      peers_(world.clock, "global"),
      machine_([this] { loop_.post([this] { guard_.on_change({}); }); }),
      raft_(raft_surroundings(), machine_),
      keeper_client_(std::make_unique<KeeperClient>(*this)),
      keeper_({loop_, world.clock, raft_, peers_, *keeper_client_, host.name(), hours(24)}),
      guard_(guard_services()),
      online_(recovery_process(machine_.store()),
              {[this] { return guard_.standing(); }, [this] { return survey_targets(); },
               [this] { return guard_.fenced_servers(); }}) {
  raft_.start();
  peers_.apply(member());
  must(guard_.open());
  guard_.start();
  wait_for_epoch_check();
  for (const auto& [name, other] : world.hosts) read_tags(other);
}

RaftProcess::~RaftProcess() {
  loop_.kill();
}

SimRaft::Surroundings RaftProcess::raft_surroundings() {
  return {.time = world_.time,
          .loop = loop_,
          .random = world_.random,
          .faults = world_.faults,
          .clock = world_.clock,
          .disk = host_.disk,
          .network = world_.network,
          .store = machine_.store(),
          .name = host_.name(),
          .snapshot_threshold_entries = raft::Options().snapshot_threshold_entries,
          .trailing_entries = raft::Options().trailing_entries,
          .find_peer = [](const std::string&) -> SimRaft* { return nullptr; },
          .on_change = [this] { on_raft_change(); },
          .on_turn = [](struct raft&) {},
          .on_confirmed = [](const auto&) {},
          .starts_outside = true};
}

recover::EpochGuard::Services RaftProcess::guard_services() {
  const auto submit = [this](const state::Write& write, const state::OnWritten& done) {
    raft_.propose(
        {{static_cast<std::uint16_t>(write.kind), 1, 0, write.payload}},
        [done](const auto& outcomes) {
          done(outcomes.transform([](const auto&) { return std::string(); }));
        },
        false);
  };
  return {.loop = loop_,
          .clock = world_.clock,
          .workers = workers_,
          .raft = raft_,
          .store = machine_.store(),
          .client = *this,
          .data_directory = host_.directory(),
          .rpc_address = SimRaft::address_of(host_.name()),
          .gossip_address = host_.name(),
          .address_of = [](const raft::Server& server) { return server.address; },
          .is_alive = [this](const std::string& name) { return peers_.is_alive_server(name); },
          .rejected_members = [this] { return rejected_members(); },
          .submit = submit,
          .on_transition =
              [this](const recover::Transition& transition) {
                static_cast<void>(online_.begin_transition(transition));
              },
          .on_fatal = [](const Error& error) { fail_simulation(error.message); }};
}

void RaftProcess::on_raft_change() {
  const bool was_leader = std::exchange(is_leader_, accepts_writes());
  if (is_leader_ && !was_leader) {
    world_.witness.note(host_.name() + " leads epoch " + describe_epoch(*host_.epoch()));
    world_.witness.on_leading(host_.name());
    keeper_.start();
  }
  if (!is_leader_ && was_leader) keeper_.stop();
  keeper_.look();
  guard_.on_raft_change();
}

// Follows Leader::on_raft_change(), without its further wait for gossip.
void RaftProcess::wait_for_epoch_check() {
  has_checked_ = guard_.has_checked();
  if (has_checked_) return on_raft_change();
  loop_.post_after(leader::Leader::kMembersPoll, [this] { wait_for_epoch_check(); });
}

void RaftProcess::write(const std::string& payload) {
  const auto on_outcome = [this, payload](const auto& outcomes) {
    if (outcomes) world_.witness.on_acknowledged(host_.name(), *host_.epoch(), payload);
  };
  raft_.propose({make_client_write(payload)}, on_outcome, false);
}

rpc::Standing RaftProcess::on_standing(const rpc::Standing& asker) {
  return guard_.on_standing(asker);
}

recover::SurveyTargets RaftProcess::survey_targets() const {
  return cluster::survey_targets(peers_, guard_, rejected_members());
}

void RaftProcess::halt() {
  raft_.kill();
  host_.disk.settle();
}

// ---- Gossip

void RaftProcess::read_tags(const FencingHost& other) {
  loop_.post_after(world_.any(world_.gossip_interval), [this, &other] {
    read_tags(other);
    const std::string& name = other.name();
    const RaftProcess* process = other.raft_process();
    if (process != nullptr && world_.network.is_open_both(host_.name(), name)) {
      if (!host_.epoch() || !other.epoch() || host_.epoch() == other.epoch()) {
        rejected_at_.erase(name);
        return update_member(process->member());
      }
      if (looks_for(name) || process->looks_for(host_.name())) {
        rejected_at_[name] = world_.time.now();
        if (other.epoch() > host_.epoch()) guard_.on_later_epoch(name, SimRaft::address_of(name));
      }
    }
    if (!members_.contains(name) || world_.time.now() < other.failure_noticed_at) return;
    gossip::Member failed = members_.at(name);
    failed.status = gossip::MemberStatus::Failed;
    update_member(failed);
  });
}

bool RaftProcess::looks_for(const std::string& name) const {
  return members_.contains(name) || peers_.alive_servers().size() <= 1;
}

void RaftProcess::update_member(const gossip::Member& member) {
  gossip::Member& known = members_[member.name];
  if (member.status == known.status && member.meta == known.meta) return;
  known = member;
  peers_.apply(known);
  keeper_.look();
}

gossip::Member RaftProcess::member() const {
  gossip::Tags tags = {{"role", "dkron"},
                       {"region", "global"},
                       {"server", "true"},
                       {"rpc_addr", SimRaft::address_of(host_.name())},
                       {std::string(cluster::kMaxVersionTag), "2"},
                       {std::string(cluster::kLedgerTag), host_.name().substr(1)}};
  const raft::Identity identity = raft_.identity();
  if (identity.cluster_id != 0)
    tags[std::string(cluster::kClusterIdTag)] = std::to_string(identity.cluster_id);
  if (identity.recovery_epoch != 0)
    tags[std::string(cluster::kRecoveryEpochTag)] = std::to_string(identity.recovery_epoch);
  gossip::Member member;
  member.name = host_.name();
  member.status = gossip::MemberStatus::Alive;
  member.meta = gossip::encode_tags(tags);
  return member;
}

std::vector<raft::Server> RaftProcess::rejected_members() const {
  std::vector<raft::Server> servers;
  for (const auto& [name, at] : rejected_at_) {
    if (world_.time.now() - at <= cluster::Membership::kRefusedMemory)
      servers.push_back({raft::server_id(name), name, SimRaft::address_of(name), true});
  }
  return servers;
}

}  // namespace dkron::sim
