#include "roles/leader/roster/roster_keeper.h"

#include <algorithm>
#include <array>
#include <string_view>
#include <utility>

#include "core/state/commands.h"
#include "core/state/start/doubt.h"
#include "core/state/typed_rows.h"
#include "lib/base/assert.h"

namespace dkron::leader {
namespace {

// These come and go while a node runs, and each change would cost a log entry. Peers have each of
// them with and without its prefix, unless a user has a tag of that name.
bool is_passing_tag(const cluster::Peer& peer, const std::string& name) {
  constexpr std::array kPassing{cluster::kLeavingTag, cluster::kDrainingTag, cluster::kStalledTag,
                                cluster::kKeysTag};
  return std::ranges::any_of(kPassing, [&](std::string_view passing) {
    const auto tag = peer.tags.find(std::string(passing));
    return tag != peer.tags.end() &&
           (name == passing || (passing == "dkron:" + name && peer.tags.at(name) == tag->second));
  });
}

store::RosterNode roster_node_of(const cluster::Peer& peer) {
  store::RosterNode node;
  node.set_name(peer.name);
  node.set_journal(peer.journal);
  for (const auto& [name, value] : peer.tags) {
    if (name == cluster::kExecutorsTag) node.set_executors(value);
    if (is_passing_tag(peer, name)) continue;
    store::RosterNode::Tag& tag = *node.add_tags();
    tag.set_name(name);
    tag.set_value(value);
  }
  if (peer.is_witness) node.set_executors("none");
  return node;
}

bool belongs_in_roster(const cluster::Peer* peer) {
  return peer != nullptr && peer->is_alive() && !peer->is_standby && !peer->is_unregistered;
}

}  // namespace

RosterKeeper::RosterKeeper(Services services) : services_(std::move(services)) {}

void RosterKeeper::start() {
  stop();
  term_.begin();
  wake();
}

void RosterKeeper::stop() {
  term_.end();
  stored_.reset();
  absent_since_.clear();
  is_busy_ = false;
}

void RosterKeeper::wake() {
  if (term_.is_active() && !is_busy_) rest(Duration(0));
}

void RosterKeeper::rest(Duration pause) {
  is_busy_ = pause < kReviewInterval;
  term_.after(pause, [this] { review(); });
}

void RosterKeeper::review() {
  if (services_.cluster_version() < state::kSafeDefaultsVersion) return rest(kReviewInterval);
  is_busy_ = true;
  if (!stored_) return load();
  const store::UpdateRosterCommand update = plan_update();
  if (update.nodes().empty() && update.removed().empty()) return rest(kReviewInterval);
  term_.propose({state::make_command(state::Kind::UpdateRoster, update)},
                [this](const Result<std::vector<raft::Outcome>>& outcomes) {
                  const bool is_stored = outcomes && outcomes->front().code == ErrorCode::Ok;
                  if (!is_stored) stored_.reset();
                  rest(is_stored ? kUpdatePause : kRetryPause);
                });
}

void RosterKeeper::load() {
  const auto read = [&rows = services_.runner.store]() -> Result<Rows> {
    DK_ASSIGN(const auto nodes,
              state::list_messages<store::RosterNode>(rows.reader(), state::kRosterRows));
    Rows encoded;
    for (const store::RosterNode& node : nodes) encoded[node.name()] = node.SerializeAsString();
    return encoded;
  };
  const auto then = [this](Result<Rows> rows) {
    if (!rows) return rest(kRetryPause);
    stored_ = std::move(*rows);
    review();
  };
  if (!term_.read(read, then)) rest(kRetryPause);
}

// It changes `stored_` as if the command were already committed.
store::UpdateRosterCommand RosterKeeper::plan_update() {
  DK_ASSERT(stored_.has_value());
  store::UpdateRosterCommand update;
  for (const auto& [name, peer] : services_.peers.all()) {
    if (!belongs_in_roster(&peer) || update.nodes_size() == kNodesPerUpdate) continue;
    absent_since_.erase(name);
    if (stored_->size() >= kNodesLimit && !stored_->contains(name)) continue;
    store::RosterNode node = roster_node_of(peer);
    const std::string encoded = node.SerializeAsString();
    if (std::exchange((*stored_)[name], encoded) != encoded) *update.add_nodes() = std::move(node);
  }
  const Duration now = services_.runner.clock.steady();
  for (const auto& [name, encoded] : *stored_) {
    if (belongs_in_roster(services_.peers.find(name))) continue;
    const Duration since = absent_since_.try_emplace(name, now).first->second;
    if (now - since >= kAbsenceLimit && update.removed_size() < kNodesPerUpdate &&
        !services_.is_in_raft(name))
      update.add_removed(name);
  }
  for (const std::string& name : update.removed()) {
    stored_->erase(name);
    absent_since_.erase(name);
  }
  return update;
}

}  // namespace dkron::leader
