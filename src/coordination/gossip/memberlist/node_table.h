// NodeTable: the nodes that a memberlist knows, ourselves among them, in the order they are probed.
//
// At most kMaxNodes; who wants more has to take one out. Lives on the memberlist's thread; a Node
// stays where it is until it is erased, and keeps its name.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "coordination/gossip/memberlist/suspicion.h"
#include "coordination/gossip/memberlist/timers.h"
#include "coordination/gossip/wire/messages.h"
#include "lib/base/random.h"

namespace dkron::gossip {

// What is known of one node. `record` is what is gossiped and exchanged; its state changed at
// `changed`.
struct Node {
  NodeRecord record;
  Duration changed{};
  std::unique_ptr<Suspicion> suspicion;  // Few have one.
  Timers::Handle suspicion_timer;
  bool has_answered = false;  // Once, to a ping of ours; others may be invented.
  // It may not be a member, and counts as left. Kept for a while, so that older news of it, which
  // others still pass on, do not make it one again.
  bool is_refused = false;
  // Who claims the name at another address, and when it did so last.
  std::unique_ptr<Alive> claimant;
  Duration claimed{};
  Duration ask_again{};     // Earliest time at which a claimant is asked for itself again.
  Endpoint contradicted{};  // Where a claimant was while this node lived and said so.

  Endpoint endpoint() const { return {record.ip, record.port}; }
  bool is_gone() const {
    return record.state == NodeState::Dead || record.state == NodeState::Left;
  }
};

class NodeTable {
 public:
  static constexpr std::size_t kMaxNodes = 16'384;

  explicit NodeTable(Random& random) : random_(random) {}

  Node* find(std::string_view name);
  const Node* find(std::string_view name) const;
  // A new node, dead and with incarnation 0, at a random place of the probe order. Full: null.
  Node* add(NodeRecord record, Duration now);
  // Of some drawn by chance the first that `wanted` takes, which is no longer in the table then.
  // Null when none of these is wanted, though others may be.
  std::unique_ptr<Node> take_out(const std::function<bool(const Node&)>& wanted);
  bool is_full() const { return size() >= kMaxNodes; }
  std::size_t size() const { return order_.size(); }
  // Whether order and names hold the same nodes, each once. For tests.
  bool is_sound() const;
  const std::vector<std::unique_ptr<Node>>& nodes() const { return order_; }

  // The next node to probe that `wanted` takes; null when one walk over all finds none. At the end
  // of the order, `at_end` may drop nodes before the order is shuffled.
  Node* next_to_probe(const std::function<bool(const Node&)>& wanted,
                      const std::function<bool(const Node&)>& expired);
  // `count` different nodes that `wanted` takes, by chance; fewer only when there are no more.
  std::vector<Node*> pick(std::size_t count, const std::function<bool(const Node&)>& wanted);

 private:
  void drop_and_shuffle(const std::function<bool(const Node&)>& expired);

  Random& random_;
  std::vector<std::unique_ptr<Node>> order_;
  std::unordered_map<std::string_view, Node*> by_name_;  // The names are those in the nodes.
  std::size_t next_ = 0;
};

}  // namespace dkron::gossip
