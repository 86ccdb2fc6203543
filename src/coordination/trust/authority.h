// Authority: a server's view of who belongs to the cluster, and what operators can do about it.
// Main loop's thread.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "coordination/cluster/health/finding.h"
#include "coordination/trust/syncer.h"
#include "core/state/control.h"
#include "storage/raft/node.h"

namespace dkron::trust {

// Applies the registry to the tags that a member gossips. Pure.
cluster::Admission admit_member(const state::Registry& registry, const KeySet& keys,
                                const std::string& name, gossip::Tags* tags);

class Authority {
 public:
  struct Services {
    TaskLoop& loop;
    Keeper& keeper;
    const Syncer& syncer;
    const state::Registry& registry;
    const cluster::PeerTable& peers;
    raft::Node& raft;
    state::Control& control;
    std::function<bool()> is_acl_bootstrapped;
  };
  explicit Authority(Services services) : services_(std::move(services)) {}

  const Services& services() const { return services_; }
  const View& view() const { return *services_.keeper.view(); }
  const std::string& own_name() const { return view().state.identity().name(); }
  std::uint64_t recovery_epoch() const { return services_.raft.identity().recovery_epoch; }
  bool is_raft_server(const std::string& name) const;

  // Completes the row, which the caller then submits. Without addresses, it names the live servers.
  Result<JoinToken> make_token(std::vector<std::string> addresses, store::JoinToken* row) const;
  store::RegisterNodeCommand make_registration(const store::NodeIdentity& identity,
                                               const std::string& key, Instant expiry) const;

  // Responds with a warning if the removal is stored, but not yet complete.
  using OnRemoved = std::function<void(const Result<std::string>&)>;
  void remove_node(const std::string& name, state::WriteOptions options, const OnRemoved& done);
  void rotate(Key::Kind kind, Key::Stage stage, OnDone done) const;
  void confirm_kit(const std::string& id, OnDone done) const;

  // The Raft servers and live agents that do not use this server's key set yet.
  std::vector<std::string> waiting_for() const;
  cluster::Findings findings() const;  // The leader reports them.

 private:
  Result<void> check_removal(const std::string& name) const;
  void await_revocation(const std::string& key, Duration deadline, const OnRemoved& done);

  const Services services_;
  std::map<std::uint64_t, std::unique_ptr<Timer>> timers_;
  std::uint64_t last_timer_ = 0;
};

}  // namespace dkron::trust
