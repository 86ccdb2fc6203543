#include "agent/credentials/managed_server.h"

#include "agent/credentials/managed_node.h"
#include "lib/base/log.h"
#include "lib/base/try.h"

namespace dkron::agent {

ManagedServer::ManagedServer(Core& core, server::Replica& replica, state::Control& control,
                             trust::Reconciler::HandOver hand_over)
    : core_(core),
      replica_(replica),
      authority_({core.loop(), core.managed()->keeper(), core.managed()->syncer(), registry_,
                  core.peers(), replica.raft(), control,
                  [&core] { return core.security().authenticator().table().bootstraps() > 0; }}),
      registrar_({core.loop(), core.request_workers(), authority_, core.security().audit(),
                  [&core] { return core.managed()->address(); },
                  core.config().credentials.preshared_tokens_file}),
      reconciler_(authority_, core.security().secrets().vault(), std::move(hand_over)) {}

// Changes that were applied before the registry was loaded arrive later, in order, so it ends in
// the same state.
Result<void> ManagedServer::open() {
  DK_ASSIGN(registry_, state::load_registry(replica_.store().reader()));
  replica_.subscribe(server::Replica::Stage::BeforeIndex,
                     [this](const state::Change& change) { on_change(change); });
  ManagedNode& node = *core_.managed();
  node.enrollment_chain = std::bind_front(&trust::Registrar::chain_for, &registrar_);
  node.accept_enrollment = std::bind_front(&trust::Registrar::accept, &registrar_);
  node.keeper().subscribe([this](const trust::View& before) {
    const store::KeySet& keys = authority_.view().keys();
    if (keys.revoked_size() != before.keys().revoked_size() ||
        trust::trusts_adopted_authority(keys) != trust::trusts_adopted_authority(before.keys()))
      review_all();
  });
  core_.set_admit(std::bind_front(&ManagedServer::admit, this));
  return {};
}

cluster::Findings ManagedServer::findings() const {
  cluster::Findings found = authority_.findings();
  cluster::add_findings(&found, reconciler_.findings());
  return found;
}

cluster::Admission ManagedServer::admit(const std::string& name, gossip::Tags* tags) {
  if (name == core_.config().node_name) return cluster::Admission::Admitted;
  const auto admission = trust::admit_member(registry_, authority_.view().keys(), name, tags);
  if (admission != cluster::Admission::Removed) return admission;
  // It may be the leader, whose response to the removal is still on its way.
  if (authority_.is_raft_server(name)) return cluster::Admission::Unregistered;
  if (core_.peers().is_alive(name)) core_.client().disconnect(core_.peers().rpc_address(name));
  core_.loop().post([this, name] {
    gossip::Serf& serf = core_.membership().serf();
    const gossip::Member* member = serf.find(name);
    if (member != nullptr && member->status == gossip::MemberStatus::Failed)
      static_cast<void>(serf.force_leave(name, false));
  });
  return admission;
}

void ManagedServer::on_change(const state::Change& change) {
  if (const auto* row = std::get_if<state::RegistryChanged>(&change)) {
    registry_.apply(*row);
    if (row->key.starts_with(state::kNodeRows))
      core_.loop().post(
          [this, name = row->key.substr(state::kNodeRows.size())] { core_.review_member(name); });
  }
  if (!std::holds_alternative<state::StateReplaced>(change)) return;
  auto loaded = state::load_registry(replica_.store().reader());
  if (!loaded)
    return log::error("credentials: Could not load the node registry", {{"error", loaded.error()}});
  registry_ = std::move(*loaded);
  review_all();
}

void ManagedServer::review_all() {
  for (const gossip::Member& member : core_.membership().serf().members())
    core_.loop().post([this, name = member.name] { core_.review_member(name); });
}

}  // namespace dkron::agent
