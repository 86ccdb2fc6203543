// The memberlist's rules for what is said of a node: alive, suspect, dead (specification 6.3
// to 6.7).
#include <algorithm>
#include <utility>

#include "coordination/gossip/memberlist/memberlist.h"
#include "lib/base/log.h"

namespace dkron::gossip {
namespace {

constexpr Duration kClaimLife = seconds(60);
constexpr Duration kAskPause = seconds(1);
constexpr int kQuestionsLimit = 8;  // Whoever can send us a packet can invent claims.

NodeRecord record_of(const Alive& alive) {
  return {.name = alive.node,
          .ip = alive.ip,
          .port = alive.port,
          .meta = alive.meta,
          .incarnation = alive.incarnation,
          .state = NodeState::Alive,
          .versions = alive.versions};
}

Alive alive_of(const NodeRecord& node) {
  return {node.incarnation, node.name, node.ip, node.port, node.meta, node.versions};
}

void copy(const Alive& alive, NodeRecord& node) {
  node.ip = alive.ip;
  node.port = alive.port;
  node.meta = alive.meta;
  node.versions = alive.versions;
  node.has_versions = true;
  node.incarnation = alive.incarnation;
}

bool speaks(const Versions& node, const Versions& other) {
  return node.protocol_min <= other.protocol_current &&
         other.protocol_current <= node.protocol_max &&
         node.delegate_min <= other.delegate_current && other.delegate_current <= node.delegate_max;
}

}  // namespace

// A crashed node that is started elsewhere is a second one of its name until the first counts as
// dead. It speaks against its earlier life meanwhile. (memberlist forgets it, and frees the name
// only when the dead one leaves the table.)
void Memberlist::note_claim(Node& node, const Alive& alive) {
  if (is_self(node.record.name)) return contradict(node);
  const Duration now = env_.timers.now();
  // If it lives it shall contradict. A claimant that is refused soon may never meet it.
  if (node.claimant == nullptr || now - node.claimed >= kAskPause)
    send(node.endpoint(), {encode(alive)}, false);
  node.claimant = std::make_unique<Alive>(alive);
  node.claimed = now;
  if (node.suspicion && node.suspicion->confirm(alive.node)) arm_suspicion(node);
}

// Whoever hears it knows that the claimant is another node, however long we stand still later on.
void Memberlist::contradict(Node& self) {
  const Duration now = env_.timers.now();
  if (has_left_ || now < self.ask_again) return;
  self.ask_again = now + kAskPause;
  self.record.incarnation = ++incarnation_;
  broadcast(encode(own_alive()), options_.name);
}

bool Memberlist::is_claimed(const Node& node) const {
  return node.claimant != nullptr && env_.timers.now() - node.claimed <= kClaimLife;
}

// News of an address may be old, so a dead node's name goes only to who answers to it there.
void Memberlist::ask_claimant(Node& node, const Alive& alive) {
  const Duration now = env_.timers.now();
  if (now < node.ask_again || questions_ >= kQuestionsLimit) return;
  node.ask_again = now + kAskPause;
  ++questions_;
  const std::weak_ptr<char> token = alive_token_;
  ask_for(alive.node, {alive.ip, alive.port}, [this, token, alive](bool is_there) {
    if (token.expired()) return;
    --questions_;
    if (is_there) take_name(alive);
  });
}

void Memberlist::take_name(const Alive& alive) {
  Node* node = nodes_.find(alive.node);
  if (node == nullptr || node->record.state != NodeState::Dead) return on_alive(alive);
  broadcast(encode(alive), alive.node);
  take_over(*node, alive, true);
}

// Whether an alive message tells anything about a node that we know.
bool Memberlist::is_news(Node& node, const Alive& alive) {
  if (node.endpoint() != Endpoint{alive.ip, alive.port}) {
    if (node.record.state == NodeState::Left) return true;
    // A node of another cluster may have any name.
    if (!accept(record_of(alive))) return false;
    const bool is_another = node.contradicted == Endpoint{alive.ip, alive.port};
    if (node.record.state == NodeState::Dead) {
      if (!is_another) ask_claimant(node, alive);
      return false;
    }
    env_.delegate.on_conflict(node.record, alive);
    if (!is_another) note_claim(node, alive);
    return false;
  }
  if (is_self(alive.node)) return alive.incarnation >= node.record.incarnation;
  if (alive.incarnation > node.record.incarnation) return true;
  // What we are ourselves may have changed since it was refused.
  if (node.is_refused && alive.incarnation == node.record.incarnation && accept(record_of(alive)))
    return true;
  // Old news, or a new life that counts its incarnations from the start: then it has to hear how
  // far the old one came. We are the only ones to tell, since states do not name the refused.
  if (node.is_refused && alive.meta != node.record.meta) confront(node);
  return false;
}

Result<> Memberlist::check_protocol(const std::string& name, const Versions& theirs) const {
  const Versions& ours = options_.versions;
  if (speaks(theirs, ours) && speaks(ours, theirs)) return {};
  return fail(ErrorCode::Unsupported,
              "member \"" + name + "\" uses an incompatible protocol version");
}

// Whether a node may be a member.
Result<Standing> Memberlist::accept(const NodeRecord& node) const {
  if (Result<> fits = check_protocol(node.name, node.versions); !fits) return fail(fits.error());
  return env_.delegate.accept(node);
}

// A new node; null when there is no room for it.
Node* Memberlist::add(const NodeRecord& record) {
  Node* added = make_room() ? nodes_.add(record, env_.timers.now()) : nullptr;
  if (added != nullptr) return added;
  ++counters_.messages_dropped;
  log::warning("gossip: Ignoring member: the member table is full",
               {{"member", record.name}, {"limit", NodeTable::kMaxNodes}});
  return nullptr;
}

// A full table gives up those who are gone, then those who never answered: whoever can send us a
// packet can invent as many as it holds.
bool Memberlist::make_room() {
  if (!nodes_.is_full()) return true;
  const auto is_gone = [this](const Node& node) {
    return node.is_gone() && !is_self(node.record.name);
  };
  const auto is_silent = [this](const Node& node) {
    return !node.has_answered && !is_self(node.record.name);
  };
  if (nodes_.take_out(is_gone) != nullptr) return true;
  const std::unique_ptr<Node> silent = nodes_.take_out(is_silent);
  if (silent == nullptr) return false;
  silent->record.state = NodeState::Dead;
  env_.delegate.on_leave(silent->record);
  return true;
}

// A node that we know may be no member, or not any more.
void Memberlist::refuse(Node& node) {
  const bool was_there = !node.is_gone();
  end_suspicion(node);
  node.record.state = NodeState::Left;
  node.changed = env_.timers.now();
  if (std::exchange(node.is_refused, true)) return;
  env_.delegate.on_refused(node.record);
  if (was_there) confront(node);
}

// One that we refuse gets no gossip of ours, but may take us for a member still. It has to hear who
// we are, and what it is said to have said: if somebody else did, it contradicts.
void Memberlist::confront(const Node& node) {
  send(node.endpoint(), {encode(alive_of(node.record)), encode(own_alive())}, false);
}

// What we say of ourselves has changed, and with it who may be a member beside us.
void Memberlist::review() {
  for (const auto& node : nodes_.nodes()) {
    if (is_self(node->record.name) || node->is_refused || accept(node->record)) continue;
    refuse(*node);
  }
}

void Memberlist::introduce_ourselves(const Endpoint& to) {
  send(to, {encode(own_alive())}, false);
}

void Memberlist::on_alive(Alive alive, bool is_bootstrap) {
  const bool is_ours = is_self(alive.node);
  if (has_left_ && is_ours) return;
  if (alive.port == 0) alive.port = options_.advertise.port;
  Node* node = nodes_.find(alive.node);
  if (node == nullptr ? alive.incarnation == 0 : !is_news(*node, alive)) return;
  const NodeRecord record = record_of(alive);
  if (!is_ours && !accept(record)) {
    ++counters_.messages_dropped;
    if (node == nullptr) return;
    // The others who know it must learn the same, or they would bring it back.
    if (!node->is_refused) broadcast(encode(alive), alive.node);
    copy(alive, node->record);
    return refuse(*node);
  }
  if (node == nullptr) node = add(record);
  if (node == nullptr) return;

  end_suspicion(*node);
  const bool is_same = node->record.meta == alive.meta && node->record.versions == alive.versions;
  if (is_ours && !is_bootstrap) {
    // Our own words come back, unless an earlier life of ours speaks.
    if (alive.incarnation == node->record.incarnation && is_same) return;
    log::warning("gossip: Refuting alive message from a previous incarnation of this node");
    return refute(*node, alive.incarnation);
  }
  ++counters_.alives;
  broadcast(encode(alive), alive.node);
  take_over(*node, alive, !is_same);
}

void Memberlist::take_over(Node& node, const Alive& alive, bool is_changed) {
  if (is_claimed(node) && node.endpoint() == Endpoint{alive.ip, alive.port})
    node.contradicted = {node.claimant->ip, node.claimant->port};
  node.claimant.reset();
  const bool was_gone = node.is_gone();
  if (node.record.state != NodeState::Alive) node.changed = env_.timers.now();
  copy(alive, node.record);
  node.record.state = NodeState::Alive;
  node.is_refused = false;
  if (was_gone) {
    env_.delegate.on_join(node.record);
  } else if (is_changed) {
    env_.delegate.on_update(node.record);
  }
}

void Memberlist::refute(Node& self, std::uint32_t accused_incarnation) {
  ++counters_.refutations;
  ++incarnation_;
  if (accused_incarnation >= incarnation_) incarnation_ = accused_incarnation + 1;
  self.record.incarnation = incarnation_;
  change_health(1);
  broadcast(encode(own_alive()), options_.name);
}

// Gossip may not bring the refutation to the accuser, and the other members ignore an accusation
// that they know to be stale. (memberlist does not respond, so a member that misses one message
// declares a healthy node failed.)
void Memberlist::respond_to_accuser(const Endpoint& accuser, const std::string& accused) {
  if (is_self(accused) && !has_left_) introduce_ourselves(accuser);
}

Alive Memberlist::own_alive() const {
  return {incarnation_,  options_.name,    options_.advertise.ip, options_.advertise.port,
          options_.meta, options_.versions};
}

void Memberlist::on_suspect(const Suspect& message) {
  Node* node = nodes_.find(message.node);
  if (node == nullptr || message.incarnation < node->record.incarnation) return;
  if (node->suspicion) {
    if (!node->suspicion->confirm(message.from)) return;
    arm_suspicion(*node);
    broadcast(encode(message), message.node);
    return;
  }
  if (node->record.state != NodeState::Alive) return;
  if (is_self(message.node)) {
    log::warning("gossip: Refuting suspect message about this node", {{"from", message.from}});
    return refute(*node, message.incarnation);
  }
  ++counters_.suspicions;
  broadcast(encode(message), message.node);
  // The accused hears of it from each accuser, so that no chance of gossip decides over its life.
  send(node->endpoint(), {encode(message)}, false);
  node->record.incarnation = message.incarnation;
  node->record.state = NodeState::Suspect;
  node->changed = env_.timers.now();
  node->suspicion =
      std::make_unique<Suspicion>(options_.profile, nodes_.size(), message.from, env_.timers.now());
  if (is_claimed(*node)) node->suspicion->confirm(node->record.name);
  arm_suspicion(*node);
}

void Memberlist::arm_suspicion(Node& node) {
  const Duration remaining = node.suspicion->remaining(env_.timers.now());
  node.suspicion_timer =
      env_.timers.after(remaining, [this, name = node.record.name] { on_suspicion_timeout(name); });
}

void Memberlist::on_suspicion_timeout(const std::string& name) {
  const Node* node = nodes_.find(name);
  if (node == nullptr || node->record.state != NodeState::Suspect) return;
  if (!node->suspicion->is_confirmed()) ++counters_.lonely_deaths;
  log::warning("gossip: Marking member as failed: suspect timeout reached", {{"member", name}});
  const Dead message{node->record.incarnation, name, options_.name};
  on_dead(message);
  // A broadcast that has fewer transmissions than there are members can miss one, which would then
  // list the failed member as alive for many seconds. Few others repeat it in a small cluster.
  if (std::cmp_less_equal(nodes_.size(),
                          retransmit_limit(options_.profile.retransmit_mult, nodes_.size())))
    return;
  constexpr std::size_t kDirectNotices = 9;
  const auto is_peer = [this](const Node& other) {
    return !other.is_gone() && !is_self(other.record.name);
  };
  for (const Node* peer : nodes_.pick(kDirectNotices, is_peer))
    send(peer->endpoint(), {encode(message)}, false);
}

void Memberlist::end_suspicion(Node& node) {
  node.suspicion.reset();
  node.suspicion_timer.cancel();
}

void Memberlist::on_dead(const Dead& message) {
  Node* node = nodes_.find(message.node);
  if (node == nullptr || message.incarnation < node->record.incarnation) return;
  end_suspicion(*node);
  if (node->is_gone()) return;
  if (is_self(message.node)) {
    log::warning("gossip: Refuting dead message about this node", {{"from", message.from}});
    return refute(*node, message.incarnation);
  }
  broadcast(encode(message), message.node);
  const bool is_on_purpose = message.node == message.from;
  if (!is_on_purpose) ++counters_.deaths;
  // A member that has restarted must hear this to refute it. Gossip reaches a failed member only at
  // random, and never one that left, so it would stay out until the next exchange of states.
  send(node->endpoint(), {encode(message)}, false);
  node->record.incarnation = message.incarnation;
  node->record.state = is_on_purpose ? NodeState::Left : NodeState::Dead;
  node->changed = env_.timers.now();
  env_.delegate.on_leave(node->record);
  if (!is_on_purpose && is_claimed(*node)) ask_claimant(*node, *node->claimant);
}

}  // namespace dkron::gossip
