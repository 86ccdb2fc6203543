#include "bootstrap_server.h"

#include <utility>
#include <vector>

#include "coordination/rpc/client/fake_client.h"

namespace dkron::sim {

BootstrapHost::BootstrapHost(SimTime& time, Random& random) : disk(time, random) {}

// Remembers the payloads that it has applied. A restart replays the log.
class BootstrapServer::Machine final : public raft::StateMachine {
 public:
  std::set<std::string> writes;

  Result<std::vector<raft::Outcome>> apply(std::uint64_t index,
                                           std::span<const raft::CommandView> commands) override {
    for (const raft::CommandView& command : commands) writes.emplace(command.payload);
    index_ = index;
    return std::vector<raft::Outcome>(commands.size());
  }
  void publish() override {}
  std::uint64_t applied_index() const override { return index_; }
  Result<std::string> take_snapshot() override { return none(); }
  void snapshot_stored(std::string_view) override {}
  Result<void> restore(std::string_view) override { return none(); }
  Result<bool> holds(std::string_view) override { return none(); }
  Result<raft::SnapshotSource> snapshot_source(std::string_view) override { return none(); }
  Result<raft::SnapshotTarget> snapshot_target(std::string_view) override { return none(); }
  Result<void> snapshot_received(std::string_view) override { return none(); }

 private:
  static std::unexpected<Error> none() { return fail(ErrorCode::Unsupported, "no snapshots"); }
  std::uint64_t index_ = 0;
};

// Delivers requests as RpcService does. A request arrives even if its sender has died meanwhile.
class BootstrapServer::Client final : public rpc::test::FakeClient {
 public:
  explicit Client(BootstrapServer& own) : own_(own) {}

  void promise(const std::string& to, rpc::Founding founding, rpc::OnDone done) override {
    call<void>(to, std::move(done), [founding](BootstrapServer& server, const auto& respond) {
      respond(server.founder_.promise(founding));
    });
  }
  void adopt(const std::string& to, rpc::Adoption adoption, rpc::OnDone done) override {
    call<void>(to, std::move(done), [adoption](BootstrapServer& server, const auto& respond) {
      if (!adoption.voters.empty()) return server.founder_.accept(adoption, respond);
      server.raft_->adopt(adoption.cluster_id, adoption.recovery_epoch, respond);
    });
  }
  void standing(const std::string& to, const rpc::Standing&, OnStanding done) override {
    call<rpc::Standing>(to, std::move(done), [](BootstrapServer& server, const auto& respond) {
      rpc::Standing standing;
      standing.cluster_id = server.raft_->identity().cluster_id;
      respond(standing);
    });
  }

 private:
  template <class T, class Handler>
  void call(const std::string& address, std::function<void(Result<T>)> done,
            const Handler& handle) {
    BootstrapWorld& world = own_.world_;
    const auto delay = [&world] {
      return any_duration(world.random, microseconds(100), world.rpc_delay);
    };
    const auto pending = std::make_shared<decltype(done)>(std::move(done));
    const auto finish = [pending](const Result<T>& result) {
      if (const auto first = std::exchange(*pending, nullptr)) first(result);
    };
    own_.loop_.post_after(kRepeatableLimit,
                          [finish] { finish(fail(ErrorCode::OutcomeUnknown, "timed out")); });
    const auto respond = [&world, delay, finish,
                          post = own_.loop_.poster()](const Result<T>& result) {
      world.time.after(delay(), [=] { post([=] { finish(result); }); });
    };
    // A sender that dies may have sent only some of its requests.
    own_.loop_.post_after(delay(), [&world, delay, address, handle, respond] {
      world.time.after(delay(), [&world, address, handle, respond] {
        const BootstrapHost& host = world.hosts.at(address.substr(0, address.find(':')));
        if (host.server == nullptr || !address.ends_with(std::to_string(host.port)))
          return respond(fail(ErrorCode::Unavailable, "connection refused"));
        handle(*host.server, respond);
        world.on_step();
      });
    });
  }

  BootstrapServer& own_;
};

BootstrapServer::BootstrapServer(BootstrapWorld& world, std::string name)
    : world_(world),
      name_(std::move(name)),
      host_(world.hosts.at(name_)),
      loop_(world.time),
      peers_(world.clock, "global"),
      machine_(std::make_unique<Machine>()),
      client_(std::make_unique<Client>(*this)),
      raft_(std::make_unique<SimRaft>(raft_surroundings(), *machine_)),
      founder_({loop_, world.clock, world.random, *raft_, peers_, *client_, name_, host_.expect}),
      relay_({loop_, *raft_, peers_, *client_}),
      keeper_({loop_, world.clock, *raft_, peers_, *client_, name_, hours(24)}) {
  raft_->start();
  peers_.apply(member());
  founder_.start();
  relay_.check();
  for (const auto& [other, host] : world.hosts) read_tags(other);
}

BootstrapServer::~BootstrapServer() {
  loop_.kill();
}

bool BootstrapServer::has_applied(const std::string& write) const {
  return machine_->writes.contains(write);
}

SimRaft::Surroundings BootstrapServer::raft_surroundings() {
  return {.time = world_.time,
          .loop = loop_,
          .random = world_.random,
          .faults = world_.faults,
          .clock = world_.clock,
          .disk = host_.disk,
          .network = world_.network,
          .store = store_,
          .name = name_,
          .snapshot_threshold_entries = raft::Options().snapshot_threshold_entries,
          .trailing_entries = raft::Options().trailing_entries,
          .find_peer = [](const std::string&) -> SimRaft* { return nullptr; },
          .on_change = [this] { on_raft_change(); },
          .on_turn = [](struct raft&) {},
          .on_confirmed = [](const auto&) {},
          .starts_outside = true};
}

void BootstrapServer::on_raft_change() {
  const bool was_leader = std::exchange(is_leader_, raft_->is_leader());
  if (is_leader_ && !was_leader) keeper_.start();
  if (!is_leader_ && was_leader) keeper_.stop();
  keeper_.look();
  relay_.check();
}

void BootstrapServer::read_tags(const std::string& name) {
  loop_.post_after(any_duration(world_.random, milliseconds(1), world_.gossip_interval),
                   [this, name] {
                     read_tags(name);
                     const BootstrapHost& host = world_.hosts.at(name);
                     if (host.server == nullptr &&
                         (!members_.contains(name) || world_.time.now() < host.failure_noticed_at))
                       return;
                     gossip::Member& known = members_[name];
                     gossip::Member now = host.server != nullptr ? host.server->member() : known;
                     if (host.server == nullptr) now.status = gossip::MemberStatus::Failed;
                     if (now.status == known.status && now.meta == known.meta) return;
                     known = now;
                     peers_.apply(known);
                     keeper_.look();
                     founder_.look();
                     relay_.check();
                   });
}

gossip::Member BootstrapServer::member() const {
  gossip::Tags tags = {{"role", "dkron"},
                       {"region", "global"},
                       {"server", "true"},
                       {"expect", std::to_string(host_.expect)},
                       {"rpc_addr", name_ + ":" + std::to_string(host_.port)},
                       {std::string(cluster::kMaxVersionTag), "2"},
                       {std::string(cluster::kLedgerTag), std::to_string(host_.directory_id)}};
  if (const std::uint64_t id = raft_->identity().cluster_id; id != 0)
    tags[std::string(cluster::kClusterIdTag)] = std::to_string(id);
  gossip::Member member;
  member.name = name_;
  member.status = gossip::MemberStatus::Alive;
  member.meta = gossip::encode_tags(tags);
  return member;
}

}  // namespace dkron::sim
