#include "coordination/trust/reconciler.h"

#include "lib/base/clock.h"
#include "lib/base/log.h"

namespace dkron::trust {
namespace {

constexpr Duration kReconcileInterval = milliseconds(250);
// After its certificate has been expired for this long, an agent's name is free again.
constexpr Duration kExpiredAgentRetention = hours(30 * 24);

}  // namespace

Reconciler::Reconciler(const Authority& authority, const secrets::Vault& vault, HandOver hand_over)
    : authority_(authority),
      services_(authority.services()),
      vault_(vault),
      hand_over_(std::move(hand_over)),
      timer_(services_.loop.make_timer()) {
  schedule(kReconcileInterval);
}

void Reconciler::schedule(Duration delay) {
  timer_->start(delay, [this] {
    const bool is_leader = services_.control.is_leader();
    const bool has_started = import_revocations() || (is_leader && record_revocations()) ||
                             register_self() ||
                             (is_leader && (remove_raft_servers() || advance_rotations()));
    if (has_started) return;
    failures_ = 0;
    schedule(kReconcileInterval);
  });
}

cluster::Findings Reconciler::findings() const {
  constexpr int kToleratedFailures = 5;
  if (failures_ <= kToleratedFailures) return {};
  return {cluster::make_finding("credentials_stuck", "",
                                "a node's removal or a key rotation keeps failing: " + error_)};
}

OnDone Reconciler::after_step() {
  return [this](const Result<void>& done) {
    const std::string error = done ? "" : done.error().message;
    if (std::exchange(error_, error) != error && !done)
      log::warning("credentials: A step failed, and will be retried", {{"error", error}});
    failures_ = done ? 0 : failures_ + 1;
    schedule(done ? milliseconds(20) : seconds(1));
  };
}

bool Reconciler::submit(state::Write write) {
  services_.control.submit(std::move(write),
                           [done = after_step()](const Result<std::string>& written) {
                             done(written.transform([](const std::string&) {}));
                           });
  return true;
}

// Only the leader knows that a server's removal from the Raft configuration is committed.
bool Reconciler::import_revocations() {
  if (!services_.control.is_leader()) return false;
  const KeySet& keys = authority_.view().keys();
  KeySet missing;
  missing.set_lineage(keys.lineage());
  for (const auto& [key, name] : services_.registry.revoked) {
    if (is_revoked(keys, key) ||
        (services_.registry.is_removed(name) && authority_.is_raft_server(name)))
      continue;
    missing.add_revoked(key);
  }
  if (missing.revoked().empty()) return false;
  services_.keeper.merge_keys(std::move(missing), after_step());
  return true;
}

bool Reconciler::record_revocations() {
  const View& view = authority_.view();
  const std::int64_t forget_by = (system_clock().wall() - kExpiredAgentRetention).unix_seconds();
  // After a long downtime, agents first get the chance to renew.
  const bool may_forget = system_clock().wall().unix_seconds() > view.state.forgives_until();
  store::RemoveNodeCommand command;
  for (const auto& [name, node] : services_.registry.nodes) {
    const bool is_server = node.identity().is_server();
    const bool is_replaced = is_server && node.lineage() < view.keys().lineage();
    for (const std::string& key : node.keys()) {
      if (key != view.fingerprint && (is_replaced || is_revoked(view.keys(), key)))
        command.add_keys(key);
    }
    if (command.keys().empty()) {
      if (is_server || !may_forget || node.expires_at() > forget_by) continue;
      command.set_forget_if_expired_by(forget_by);
    }
    command.set_name(name);
    return submit(state::make_write(state::Kind::RemoveNode, command));
  }
  return false;
}

bool Reconciler::register_self() {
  const View& view = authority_.view();
  const state::Registry& registry = services_.registry;
  const std::string& name = authority_.own_name();
  const bool is_current =
      registry.has(name, view.fingerprint) &&
      registry.find(name)->authority() == primary_key(view.keys(), Key::CA).id() &&
      registry.find(name)->expires_at() == view.certificate.expires_at.unix_seconds();
  const Duration now = system_clock().steady();
  // The pause lets the write reach this replica, and keeps a refused one from blocking other steps.
  if (is_current || !authority_.is_raft_server(name) ||
      registry.revoked.contains(view.fingerprint) || services_.control.leader_name().empty() ||
      now - registered_at_ < seconds(2))
    return false;
  registered_at_ = now;
  return submit(
      state::make_write(state::Kind::RegisterNode,
                        authority_.make_registration(view.state.identity(), view.fingerprint,
                                                     view.certificate.expires_at)));
}

bool Reconciler::remove_raft_servers() {
  if (services_.registry.revoked.contains(authority_.view().fingerprint)) {
    hand_over_(after_step());
    return true;
  }
  for (const raft::Server& server : services_.raft.status().configuration) {
    if (!services_.registry.is_removed(server.node_name) ||
        server.node_name == authority_.own_name())
      continue;
    services_.raft.remove_server(server.id, after_step());
    return true;
  }
  return false;
}

bool Reconciler::advance_rotations() {
  const KeySet& keys = authority_.view().keys();
  if (next_stages(keys, true).keys().empty() || !authority_.waiting_for().empty()) return false;
  const Key& secrets_key = newest_key(keys, Key::SECRETS);
  const bool encrypts = !vault_.keys().is_empty() && vault_.keys().first_id() == secrets_key.id();
  if (is_rotating(keys, Key::SECRETS) && encrypts) {
    std::string last_name;
    std::vector<std::string> undecryptable;  // They have a finding of their own.
    const auto command = vault_.reencrypt_next(&last_name, &undecryptable);
    if (!command.entries().empty())
      return submit(state::make_write(state::Kind::ReencryptSecrets, command));
  }
  KeySet next = next_stages(keys, encrypts);
  if (next.keys().empty()) return false;
  for (const Key& key : next.keys())
    log::info("credentials: Advancing a rotation",
              {{"key", kKindNames.at(static_cast<std::size_t>(key.kind()))},
               {"stage", kStageNames.at(static_cast<std::size_t>(key.stage()))}});
  services_.keeper.merge_keys(std::move(next), after_step());
  return true;
}

}  // namespace dkron::trust
