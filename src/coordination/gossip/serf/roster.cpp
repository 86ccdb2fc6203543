#include "coordination/gossip/serf/roster.h"

#include <algorithm>
#include <utility>

#include "lib/base/log.h"

namespace dkron::gossip {
namespace {

void copy_to_member(const NodeRecord& node, Member& member) {
  member.endpoint = {node.ip, node.port};
  member.meta = node.meta;
  member.versions = node.versions;
}

}  // namespace

Roster::Roster(Options options, Timers& timers, Listener listener)
    : options_(std::move(options)),
      self_name_(options_.self.name),
      timers_(timers),
      listener_(std::move(listener)) {
  members_.add(options_.self);
}

void Roster::on_join(const NodeRecord& node) {
  KnownMember* known = members_.find(node.name);
  if (known == nullptr) {
    known = &admit(node);
  } else {
    members_.set_status(*known, MemberStatus::Alive);
    known->gone_since = {};
    known->has_tied_leave = false;
    copy_to_member(node, known->member);
  }
  listener_(MemberEvent::Type::Join, known->member);
}

KnownMember& Roster::admit(const NodeRecord& node) {
  if (members_.is_full()) {
    const KnownMember* gone = members_.gone_longest();
    if (gone != nullptr && !is_self(gone->member.name)) {
      log::warning("gossip: The member table is full; removing a member that failed or left",
                   {{"member", gone->member.name}, {"limit", MemberTable::kMaxMembers}});
      forget(std::string(gone->member.name));
    }
  }
  Member member;
  member.name = node.name;
  member.status = MemberStatus::Alive;
  copy_to_member(node, member);
  KnownMember& known = members_.add(std::move(member));
  if (const auto intent = intents_.take(node.name)) {
    known.status_time = intent->time;
    known.join_time = intent->is_leave ? 0 : intent->time;
    if (intent->is_leave) members_.set_status(known, MemberStatus::Leaving);
  }
  return known;
}

void Roster::on_leave(const NodeRecord& node) {
  KnownMember* known = members_.find(node.name);
  if (known == nullptr) return;
  // Dkron differs: the member's own notice of departure shows that the tied intent was not stale.
  if (known->has_tied_leave && node.state == NodeState::Left && !known->is_gone())
    members_.set_status(*known, MemberStatus::Leaving);
  switch (known->member.status) {
    case MemberStatus::Leaving:
      mark_gone(*known, MemberStatus::Left);
      return listener_(MemberEvent::Type::Leave, known->member);
    case MemberStatus::Alive:
      mark_gone(*known, MemberStatus::Failed);
      return listener_(MemberEvent::Type::Failed, known->member);
    case MemberStatus::None:
    case MemberStatus::Left:
    case MemberStatus::Failed:
      log::warning("gossip: Received a leave event for a member that had already failed or left",
                   {{"member", node.name}, {"status", to_string(known->member.status)}});
  }
}

void Roster::mark_gone(KnownMember& known, MemberStatus status) {
  members_.set_status(known, status);
  known.gone_since = timers_.now();
}

void Roster::on_update(const NodeRecord& node) {
  KnownMember* known = members_.find(node.name);
  if (known == nullptr) return;
  copy_to_member(node, known->member);
  listener_(MemberEvent::Type::Update, known->member);
}

Roster::Effect Roster::on_intent(const LeaveIntent& intent) {
  if (!clock_.witness(intent.time)) return Effect::None;
  KnownMember* known = members_.find(intent.node);
  if (known == nullptr) {
    const bool is_news = intents_.keep(intent.node, {true, intent.time, timers_.now()});
    return is_news ? Effect::Gossip : Effect::None;
  }
  if (is_self(intent.node) && !is_leaving_) {
    // Dkron differs: the original is silent about a leave as old as its last join. Whoever heard of
    // the leave first ignores that join, and takes the member for leaving from then on.
    return intent.time < known->status_time ? Effect::None : Effect::Refute;
  }
  // Dkron differs: every state exchange adds one to the time of a leave, so Serf can take a later
  // prune for an old one and keep the member. Here only a later join makes a prune obsolete.
  const bool has_left = known->member.status == MemberStatus::Leaving ||
                        known->member.status == MemberStatus::Left;
  const bool is_new_prune = intent.prune && has_left && intent.time > known->join_time &&
                            !is_self(intent.node) && !prunings_.contains(intent.node);
  if (intent.time == known->status_time) known->has_tied_leave = true;
  if (intent.time <= known->status_time && !is_new_prune) return Effect::None;
  known->status_time = std::max(known->status_time, intent.time);
  if (known->member.status == MemberStatus::Alive) {
    members_.set_status(*known, MemberStatus::Leaving);
  } else if (known->member.status == MemberStatus::Failed) {
    // The time of the failure stays: it is gone since then.
    members_.set_status(*known, MemberStatus::Left);
    listener_(MemberEvent::Type::Leave, known->member);
  }
  if (intent.prune) prune(*known);
  return Effect::Gossip;
}

Roster::Effect Roster::on_intent(const JoinIntent& intent) {
  if (!clock_.witness(intent.time)) return Effect::None;
  KnownMember* known = members_.find(intent.node);
  if (known == nullptr) {
    const bool is_news = intents_.keep(intent.node, {false, intent.time, timers_.now()});
    return is_news ? Effect::Gossip : Effect::None;
  }
  if (intent.time <= known->status_time) return Effect::None;
  known->status_time = intent.time;
  known->join_time = intent.time;
  // The leave was overtaken: the member is here. Dkron differs: the original tells nobody, and who
  // lives on events takes the member for leaving from then on.
  if (known->member.status == MemberStatus::Leaving) {
    members_.set_status(*known, MemberStatus::Alive);
    listener_(MemberEvent::Type::Update, known->member);
  }
  return Effect::Gossip;
}

void Roster::prune(const KnownMember& known) {
  if (is_self(known.member.name)) return;
  if (known.member.status != MemberStatus::Leaving) return forget(std::string(known.member.name));
  prunings_[known.member.name] =
      timers_.after(options_.prune_delay, [this, name = known.member.name] { on_prune_due(name); });
}

void Roster::on_prune_due(const std::string& name) {
  prunings_.erase(name);
  const KnownMember* known = members_.find(name);
  // Dkron differs: one that contradicted its leave meanwhile stays; the original erases a living
  // member.
  if (known == nullptr || known->member.status == MemberStatus::Alive) return;
  forget(name);
}

void Roster::reap() {
  const Duration now = timers_.now();
  std::vector<std::string> expired;
  for (const KnownMember* known : members_.by_name()) {
    const std::string& name = known->member.name;
    if (!is_self(name) && is_expired(*known, now)) expired.push_back(name);
  }
  for (const std::string& name : expired) forget(name);
  intents_.expire(now - options_.recent_intent_timeout);
}

bool Roster::is_expired(const KnownMember& known, Duration now) const {
  const Duration gone = now - known.gone_since;
  if (known.member.status == MemberStatus::Failed) return gone > options_.reconnect_timeout;
  return known.member.status == MemberStatus::Left && gone > options_.tombstone_timeout;
}

void Roster::forget(const std::string& name) {
  KnownMember* known = members_.find(name);
  if (known == nullptr) return;
  const Member member = known->member;
  members_.erase(name);
  prunings_.erase(name);
  listener_(MemberEvent::Type::Reap, member);
}

}  // namespace dkron::gossip
