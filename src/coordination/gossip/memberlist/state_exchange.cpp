// The memberlist's exchange of whole states over streams: joining, and repairing what gossip missed
// (specification 4.3, 6.14, 6.15).
#include <optional>
#include <utility>

#include "coordination/gossip/memberlist/memberlist.h"
#include "lib/base/log.h"

namespace dkron::gossip {
namespace {

Versions versions_of(const NodeRecord& node) {
  return node.has_versions ? node.versions : Versions{0, 0, 0, 0, 0, 0};
}

}  // namespace

PushPull Memberlist::local_state(bool is_join) {
  PushPull state;
  state.is_join = is_join;
  state.nodes.reserve(nodes_.size());
  for (const auto& node : nodes_.nodes()) {
    if (!node->is_refused) state.nodes.push_back(node->record);
  }
  state.user_state = env_.delegate.local_state(is_join);
  return state;
}

std::optional<StreamMessage> Memberlist::on_stream(const StreamMessage& message) {
  if (const auto* remote = std::get_if<PushPull>(&message)) {
    if (const Result<> checked = check(*remote); !checked) {
      log::warning("gossip: Rejected a member's state", {{"reason", checked.error()}});
      return RemoteError{checked.error().message};
    }
    PushPull reply = local_state(remote->is_join);
    merge(*remote);
    return reply;
  }
  if (const auto* ping = std::get_if<Ping>(&message)) {
    if (!ping->node.empty() && !is_self(ping->node)) {
      log::warning("gossip: Received a ping intended for another member", {{"member", ping->node}});
      return std::nullopt;
    }
    return Ack{ping->sequence, {}};
  }
  if (const auto* user = std::get_if<User>(&message)) {
    env_.delegate.on_user_message(user->payload);
  }
  return std::nullopt;
}

void Memberlist::exchange_states() {
  const auto partner = nodes_.pick(1, [this](const Node& node) {
    return node.record.state == NodeState::Alive && !is_self(node.record.name);
  });
  if (partner.empty()) return;
  push_pull_with(partner[0]->endpoint(), false,
                 [this, name = partner[0]->record.name](const Result<>& done) {
                   if (done) return;
                   log::warning("gossip: Failed to exchange state with member",
                                {{"member", name}, {"reason", done.error()}});
                   // It may live anew, as a member of others. We have not heard of that while it
                   // does not know how far its earlier life had counted.
                   const Node* node = nodes_.find(name);
                   if (node != nullptr && done.error().code == ErrorCode::Conflict) confront(*node);
                 });
}

void Memberlist::join(const Endpoint& to, Done done) {
  push_pull_with(to, true, std::move(done));
}

void Memberlist::push_pull_with(const Endpoint& to, bool is_join, Done done) {
  const std::weak_ptr<char> alive = alive_token_;
  env_.transport.exchange(
      to, local_state(is_join), options_.profile.tcp_timeout,
      [this, alive, began = env_.timers.now(),
       done = std::move(done)](const Result<StreamMessage>& reply) {
        if (alive.expired()) return;
        if (env_.observer != nullptr)
          env_.observer->took(Observer::Work::ExchangeStates, env_.timers.now() - began);
        if (!reply) return done(fail(reply.error()));
        if (const auto* error = std::get_if<RemoteError>(&*reply)) {
          return done(fail(ErrorCode::Conflict, "remote error: " + error->message));
        }
        const auto* remote = std::get_if<PushPull>(&*reply);
        if (remote == nullptr)
          return done(fail(ErrorCode::Corrupt, "the response is not a state message"));
        if (Result<> checked = check(*remote); !checked) return done(std::move(checked));
        merge(*remote);
        done({});
      });
}

// Whether anything of the remote's is to be heard. Nothing is when nobody there speaks our
// protocol, or when it has members of another cluster and none of ours. One that refuses nobody may
// have both; then the others are left out, as they are when somebody tells of them.
Result<> Memberlist::check(const PushPull& remote) const {
  std::optional<Error> misfit;
  std::optional<Error> foreign;
  bool is_understood = false;
  bool has_ours = false;
  for (const NodeRecord& node : remote.nodes) {
    const bool is_alive = node.state == NodeState::Alive || node.state == NodeState::Suspect;
    if (!is_alive) continue;
    if (is_self(node.name) && Endpoint{node.ip, node.port} == options_.advertise) {
      // Who knows us as we are now has taken us in. An earlier life of ours may have been
      // elsewhere.
      has_ours = has_ours || node.meta == options_.meta;
      continue;
    }
    if (const Result<> fits = check_protocol(node.name, versions_of(node)); !fits) {
      misfit = fits.error();
      continue;
    }
    is_understood = true;
    const Result<Standing> accepted = env_.delegate.accept(node);
    if (accepted) {
      has_ours = has_ours || *accepted == Standing::Ours;
    } else if (accepted.error().code == ErrorCode::Conflict) {
      foreign = accepted.error();
    }
  }
  if (foreign && !has_ours) return fail(*foreign);
  if (misfit && !is_understood) return fail(*misfit);
  return {};
}

void Memberlist::merge(const PushPull& remote) {
  counters_.messages_dropped += remote.left_out;
  for (const NodeRecord& node : remote.nodes) {
    switch (node.state) {
      case NodeState::Alive:
        on_alive({node.incarnation, node.name, node.ip, node.port, node.meta, versions_of(node)});
        break;
      case NodeState::Left: on_dead({node.incarnation, node.name, node.name}); break;
      case NodeState::Dead:
      case NodeState::Suspect:
        // Hearsay is no proof: it becomes a suspicion, which the node can refute.
        on_suspect({node.incarnation, node.name, options_.name});
        break;
    }
  }
  env_.delegate.merge_remote_state(remote.user_state, remote.is_join);
}

}  // namespace dkron::gossip
