#include "coordination/trust/authority.h"

#include <algorithm>

#include "coordination/cluster/voters.h"
#include "lib/base/clock.h"
#include "lib/base/text/lists.h"
#include "lib/base/try.h"

namespace dkron::trust {
namespace {

constexpr Duration kRemovalWait = seconds(8);
// A node registers within seconds of its start.
constexpr Duration kRegistrationGrace = seconds(10);

std::string list_some(std::vector<std::string> names) {
  constexpr std::size_t kShown = 10;
  const std::size_t count = names.size();
  names.resize(std::min(count, kShown));
  return joined(names) + (count > kShown ? " and " + std::to_string(count - kShown) + " more" : "");
}

Result<void> check_has_authority_key(const View& view) {
  if (view.state.identity().is_witness())
    return fail(ErrorCode::Conflict, "a witness does not have the CA's key; use another server");
  if (!primary_key(view.keys(), Key::CA).secret().empty()) return {};
  return fail(ErrorCode::Conflict, "this server lacks the CA's key; set ca-key-file on one server");
}

}  // namespace

cluster::Admission admit_member(const state::Registry& registry, const KeySet& keys,
                                const std::string& name, gossip::Tags* tags) {
  using enum cluster::Admission;
  const store::RegisteredNode* node = registry.find(name);
  if (node == nullptr) {
    if (registry.is_removed(name)) return Removed;
    return trusts_adopted_authority(keys) ? Admitted : Unregistered;
  }
  if (!node->identity().is_server()) {
    if (std::ranges::all_of(node->keys(), std::bind_front(is_revoked, std::cref(keys))))
      return Removed;
    std::erase_if(*tags, [](const auto& tag) {
      return tag.first == "server" || tag.first == "bootstrap" || tag.first == "expect" ||
             !(config::is_reserved_tag(tag.first) || tag.first.starts_with("dkron:"));
    });
  }
  if (node->identity().is_witness()) (*tags)[std::string(cluster::kWitnessTag)] = "1";
  for (const auto& [key, value] : node->identity().tags()) {
    if (!config::is_reserved_tag(key)) (*tags)[key] = value;
  }
  return Admitted;
}

bool Authority::is_raft_server(const std::string& name) const {
  return std::ranges::contains(services_.raft.status().configuration, name,
                               &raft::Server::node_name);
}

Result<JoinToken> Authority::make_token(std::vector<std::string> addresses,
                                        store::JoinToken* row) const {
  DK_TRY(check_token_tags(row->grant()));
  const Key& authority = primary_key(view().keys(), Key::CA);
  DK_TRY(check_has_authority_key(view()));
  if (row->grant().is_server() && !services_.is_acl_bootstrapped()) {
    return fail(ErrorCode::Conflict,
                "anyone could create the management token on a new server; run `dkron acl "
                "bootstrap` first");
  }
  if (addresses.empty()) {
    for (const cluster::Peer* server : services_.peers.alive_servers()) {
      if (is_raft_server(server->name) && !server->is_witness &&
          addresses.size() < JoinToken::kAddressesLimit)
        addresses.push_back(server->rpc_address);
    }
  }
  JoinToken token{row->grant().is_server(), authority.id(),
                  net::sha256_hex(random_bytes(32)).substr(0, 40), std::move(addresses),
                  row->grant().is_witness()};
  token.add_checksums();
  if (!parse_join_token(token.text()))
    return invalid("a join token needs 1 to 16 addresses of the form HOST:PORT");
  row->set_secret_hash(net::sha256_hex(token.secret));
  row->set_recovery_epoch(recovery_epoch());
  return token;
}

store::RegisterNodeCommand Authority::make_registration(const store::NodeIdentity& identity,
                                                        const std::string& key,
                                                        Instant expiry) const {
  store::RegisterNodeCommand command;
  command.set_proof(store::RegisterNodeCommand::CERTIFICATE);
  command.set_recovery_epoch(recovery_epoch());
  store::RegisteredNode& node = *command.mutable_node();
  *node.mutable_identity() = identity;
  node.add_keys(key);
  node.set_expires_at(expiry.unix_seconds());
  node.set_lineage(view().keys().lineage());
  node.set_authority(primary_key(view().keys(), Key::CA).id());
  return command;
}

Result<void> Authority::check_removal(const std::string& name) const {
  // No server takes over what a witness adds to its key set.
  if (!view().holds_keys()) return check_has_authority_key(view());
  if (services_.registry.find(name) == nullptr) {
    if (services_.peers.find(name) == nullptr)
      return fail(
          ErrorCode::NotFound,
          "node " + go::quote(name) +
              " not found; see `dkron node list`. A node that a recovery or a restore forgot is "
              "listed when it reconnects, and `dkron rotate ca` locks it out before that");
    return fail(ErrorCode::Conflict,
                "node " + go::quote(name) +
                    " is not registered. Revoke a manual certificate with `dkron tls cert revoke`");
  }
  if (view().keys().revoked_size() >= kRevocationsLimit)
    return fail(ErrorCode::Conflict, "10000 nodes have already been removed");
  const auto rest =
      cluster::count_voters(services_.raft.status(), services_.peers, own_name(), name);
  DK_TRY(cluster::check_can_lead(rest));
  if (!is_raft_server(name) || rest.have_majority()) return {};
  return fail(ErrorCode::Conflict, "the cluster would lose quorum (after the removal: " +
                                       cluster::describe(rest) + "). Start or add servers first");
}

void Authority::remove_node(const std::string& name, state::WriteOptions options,
                            const OnRemoved& done) {
  if (const auto allowed = check_removal(name); !allowed) return done(fail(allowed.error()));
  store::RemoveNodeCommand command;
  command.set_name(name);
  *command.mutable_keys() = services_.registry.find(name)->keys();
  const state::Write write{state::Kind::RemoveNode, command.SerializeAsString(),
                           std::move(options)};
  if (is_raft_server(name)) {
    return services_.control.submit(
        write, [this, done, key = command.keys(0)](const Result<std::string>& written) {
          if (!written) return done(written);
          await_revocation(key, system_clock().steady() + kRemovalWait, done);
        });
  }
  KeySet revocation;
  revocation.set_lineage(view().keys().lineage());
  *revocation.mutable_revoked() = command.keys();
  services_.keeper.merge_keys(revocation, [this, write, done](const Result<void>& stored) {
    if (!stored) return done(fail(stored.error()));
    services_.control.submit(write, [done](const Result<std::string>& written) {
      done(written ? ""
                   : "the node is revoked on the nodes that this server can reach, but stays "
                     "listed until there is a leader");
    });
  });
}

void Authority::await_revocation(const std::string& key, Duration deadline, const OnRemoved& done) {
  if (is_revoked(view().keys(), key)) return done("");
  if (system_clock().steady() >= deadline)
    return done(
        "the server is revoked as soon as it has left the Raft configuration; see `dkron raft "
        "list-peers`");
  const std::uint64_t id = ++last_timer_;
  timers_[id] = services_.loop.make_timer();
  timers_[id]->start(milliseconds(50), [this, id, key, deadline, done] {
    const auto timer = timers_.extract(id);
    await_revocation(key, deadline, done);
  });
}

void Authority::rotate(Key::Kind kind, Key::Stage stage, OnDone done) const {
  if (const auto has_key = check_has_authority_key(view()); !has_key) return done(has_key);
  services_.keeper.update(
      [kind, stage](Credentials* own) {
        return start_rotation(kind, stage, system_clock().wall(), own->state.mutable_keys());
      },
      std::move(done));
}

void Authority::confirm_kit(const std::string& id, OnDone done) const {
  if (!view().holds_keys()) return done(check_has_authority_key(view()));
  KeySet keys = view().keys();
  if (id != kit_id(keys)) {
    return done(fail(ErrorCode::Conflict,
                     "that recovery kit does not have this cluster's current keys; run `dkron "
                     "recovery-kit save` on a server"));
  }
  for (Key& key : *keys.mutable_keys()) key.set_is_in_kit(true);
  services_.keeper.merge_keys(std::move(keys), std::move(done));
}

std::vector<std::string> Authority::waiting_for() const {
  std::set<std::string> names;
  for (const raft::Server& server : services_.raft.status().configuration) {
    // A witness syncs as an agent does, and asks only one server.
    const store::RegisteredNode* node = services_.registry.find(server.node_name);
    if (!view().holds_keys() || (node != nullptr && node->identity().is_witness())) continue;
    if (!services_.syncer.has_confirmed(server.node_name)) names.insert(server.node_name);
  }
  for (const auto& [name, peer] : services_.peers.all()) {
    if (peer.is_alive() && !peer.is_unregistered &&
        cluster::tag_of(peer.tags, cluster::kKeysTag) != view().digest)
      names.insert(name);
  }
  names.erase(own_name());
  return {names.begin(), names.end()};
}

cluster::Findings Authority::findings() const {
  cluster::Findings found;
  const KeySet& keys = view().keys();
  if (!is_kit_confirmed(keys)) {
    found.push_back(cluster::make_finding(
        "recovery_kit_unsaved", "",
        "nobody has confirmed that a recovery kit with the current keys is saved off the cluster"));
  }
  if (trusts_adopted_authority(keys)) {
    found.push_back(cluster::make_finding(
        "insecure_setting", "",
        "manual certificates are still trusted, and their holders choose their own tags",
        "Run `dkron rotate ca` once `dkron node list` shows every node"));
  }
  for (const Key::Kind kind : kKeyKinds) {
    if (!is_rotating(keys, kind)) continue;
    const std::string waiting = list_some(waiting_for());
    const bool is_held = newest_key(keys, kind).stage() == Key::PREPARED;
    found.push_back(cluster::make_finding(
        "rotation_unfinished", "",
        std::string("the rotation of the ") + kKindNames.at(static_cast<std::size_t>(kind)) +
            " is unfinished" + (waiting.empty() ? "" : ", and waits for " + waiting),
        is_held ? "Run `dkron rotate` again without --prepare" : ""));
  }
  for (const auto& [name, peer] : services_.peers.all()) {
    if (!peer.is_alive() || services_.registry.find(name) != nullptr ||
        system_clock().steady() - peer.first_seen < kRegistrationGrace)
      continue;
    found.push_back(cluster::make_finding(
        "node_unregistered", name,
        name + " is not in the node registry, so " +
            (peer.is_unregistered ? "it gets no runs" : "its tags are not bound")));
  }
  return found;
}

}  // namespace dkron::trust
