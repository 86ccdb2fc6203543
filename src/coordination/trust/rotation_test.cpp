// A seeded simulation of rotations under crashes, partitions and recoveries. The key sets and their
// rules are real. The timers, gossip and Raft are replaced by random steps, in which any server may
// act as the leader.
#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <string>

#include "coordination/trust/enroll_client.h"
#include "lib/base/random.h"
#include "lib/base/test_seed.h"

namespace dkron::trust {
namespace {

class RotationWorld {
 public:
  explicit RotationWorld(std::uint64_t seed) : random_(seed) {
    *nodes_[0].edit() = create_key_set(now_).value();
    for (std::size_t node = 1; node < kNodes; ++node) sync(node, 0);
  }
  int advances() const { return advances_; }

  void step() {
    now_ = now_ + seconds(10);
    const std::size_t node = random_.below(kNodes);
    const std::size_t server = random_.below(kServers);
    const std::uint64_t share = random_.below(200);
    if (share < 2) {
      nodes_[node].is_up = false;
      nodes_[node].confirmed = {};
    } else if (share < 4) {
      for (Node& one : nodes_) one.side = random_.below(2);
    } else if (share < 12) {
      heal();
    } else if (share < 13) {
      recover_from(server);
    } else if (share < 14) {
      revoke(std::to_string(random_.next()), nodes_[server].edit());
    } else if (share < 19) {
      rotate(server, kKeyKinds.at(random_.below(3)), share == 14 ? Key::PREPARED : Key::INSTALLED);
    } else if (share < 50) {
      advance(server, random_.below(2) == 0);
    } else if (node != server && can_reach(node, server)) {
      sync(node, server, share < 60);
    }
  }

  // It includes servers that are down, because any of them may become the only survivor.
  void check_acceptance() const {
    for (const Node& sender : nodes_) {
      for (const Node& receiver : nodes_) {
        if (sender.was_skipped || receiver.was_skipped) continue;
        for (const Key::Kind kind : kKeyKinds)
          ASSERT_TRUE(accepts(receiver.keys(), primary_key(sender.keys(), kind)))
              << kKindNames.at(kind);
      }
    }
  }

  void check_convergence() {
    heal();
    for (int round = 0; round < 6; ++round) {
      for (std::size_t node = 1; node < kNodes; ++node)
        node < kServers ? sync(0, node) : sync(node, 0);
      for (const Key::Kind kind : kKeyKinds) {
        if (is_rotating(nodes_[0].keys(), kind)) rotate(0, kind, Key::INSTALLED);
      }
      advance(0, true);
    }
    for (const Key::Kind kind : kKeyKinds) {
      EXPECT_FALSE(is_rotating(nodes_[0].keys(), kind));
      for (std::size_t node = 0; node < kNodes; ++node) {
        const Key& key = primary_key(nodes_[node].keys(), kind);
        EXPECT_EQ(key.id(), newest_key(nodes_[0].keys(), kind).id());
        EXPECT_EQ(key.secret().empty(), node >= kServers && kind != Key::GOSSIP);
        EXPECT_EQ(gossiped_digest(node), gossiped_digest(0));
      }
    }
  }

 private:
  static constexpr std::size_t kServers = 3;  // The first nodes.
  static constexpr std::size_t kNodes = 5;

  struct Node {
    Credentials own;
    std::array<std::string, kServers> confirmed;
    bool is_up = true;
    std::uint64_t side = 0;
    bool was_skipped =
        false;  // A rotation advanced without this agent, which has not synced since.

    const KeySet& keys() const { return own.state.keys(); }
    KeySet* edit() { return own.state.mutable_keys(); }
  };

  static bool accepts(const KeySet& set, const Key& used) {
    return !is_retired(set, used) && std::ranges::count(set.keys(), used.id(), &Key::id) == 1;
  }
  bool can_reach(std::size_t from, std::size_t to) const {
    return nodes_[from].is_up && nodes_[to].is_up && nodes_[from].side == nodes_[to].side;
  }
  std::string gossiped_digest(std::size_t node) const {
    return node < kServers ? digest_of(nodes_[node].keys())
                           : nodes_[node].own.state.synced_digest();
  }
  void heal() {
    for (Node& node : nodes_) {
      node.is_up = true;
      node.side = 0;
    }
  }
  void rotate(std::size_t server, Key::Kind kind, Key::Stage stage) {
    ASSERT_TRUE(start_rotation(kind, stage, now_, nodes_[server].edit()));
  }

  void sync(std::size_t node, std::size_t server, bool is_response_lost = false) {
    const bool is_server = node < kServers;
    if (is_server) merge(nodes_[node].keys(), nodes_[server].edit());
    if (is_response_lost) return;
    const KeySet& keys = nodes_[server].keys();
    store::EnrollResponse response;
    response.mutable_identity()->set_is_server(is_server);
    *response.mutable_keys() = is_server ? keys : without_server_secrets(keys);
    take_response(response, &nodes_[node].own);
    nodes_[node].confirmed[server] = digest_of(keys);
    nodes_[node].was_skipped = false;
  }

  void advance(std::size_t leader, bool are_secrets_reencrypted) {
    const KeySet next = next_stages(nodes_[leader].keys(), are_secrets_reencrypted);
    if (!nodes_[leader].is_up || next.keys().empty()) return;
    const std::string digest = gossiped_digest(leader);
    for (std::size_t node = 0; node < kNodes; ++node) {
      if (node != leader && node < kServers && nodes_[leader].confirmed[node] != digest) return;
      if (can_reach(leader, node) && gossiped_digest(node) != digest) return;
    }
    for (std::size_t agent = kServers; agent < kNodes; ++agent) {
      if (!can_reach(leader, agent)) nodes_[agent].was_skipped = true;
    }
    merge(next, nodes_[leader].edit());
    ++advances_;
  }

  void recover_from(std::size_t survivor) {
    for (std::size_t server = 0; server < kServers; ++server) {
      if (server == survivor) continue;
      nodes_[server] = Node();
      sync(server, survivor);
    }
  }

  SeededRandom random_;
  Instant now_ = Instant::from_unix(1'780'000'000);
  std::array<Node, kNodes> nodes_;
  int advances_ = 0;
};

TEST(RotationSimulation, NodesAcceptEachOtherAndConverge) {
  SeededRandom seeds(test_seed());
  int advances = 0;
  for (int run = 0; run < 20; ++run) {
    RotationWorld world(seeds.next());
    for (int step = 0; step < 600; ++step) {
      world.step();
      world.check_acceptance();
      ASSERT_FALSE(HasFailure()) << "run " << run << ", step " << step;
    }
    advances += world.advances();
    world.check_convergence();
    ASSERT_FALSE(HasFailure()) << "run " << run;
  }
  EXPECT_GT(advances, 40);
}

}  // namespace
}  // namespace dkron::trust
