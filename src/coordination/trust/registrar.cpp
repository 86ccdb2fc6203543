#include "coordination/trust/registrar.h"

#include <algorithm>

#include "lib/base/clock.h"
#include "lib/base/log.h"
#include "lib/base/run_on_worker.h"
#include "lib/base/text/lists.h"
#include "lib/base/try.h"

namespace dkron::trust {

struct Registrar::Call {
  net::PeerIdentity peer;
  net::EnrollmentListener::Respond respond;
  net::CertificateInfo certificate;  // Not verified.
  store::EnrollRequest request{};

  bool is_join() const { return !request.token_secret().empty(); }
  void send_refusal(store::EnrollResponse::Refusal refusal, const std::string& reason) const {
    store::EnrollResponse response;
    response.set_refusal(refusal);
    response.set_reason(reason);
    respond(response.SerializeAsString());
  }
};

Registrar::Registrar(Services services)
    : services_(std::move(services)),
      authority_(services_.authority),
      registry_(authority_.services().registry),
      listener_(services_.loop,
                [this](const net::PeerIdentity& peer, const std::string& bytes, auto respond) {
                  const auto info = net::inspect_certificate(peer.enrolling);
                  const auto call = std::make_shared<Call>(
                      Call{peer, std::move(respond), info.value_or(net::CertificateInfo())});
                  // Only a server's request is large, and a stranger's must not take long to
                  // decode.
                  const bool may_decode =
                      info && (bytes.size() <= JoinToken::kLimitBytes ||
                               (info->holder.role == net::CertificateRole::Server &&
                                find_issuer(authority_.view().keys(), peer.enrolling) != nullptr));
                  if (may_decode && call->request.ParseFromString(bytes)) return serve(call);
                  call->send_refusal(store::EnrollResponse::REFUSED, "the request is malformed");
                }) {}

std::string Registrar::chain_for(std::string_view authority) const {
  const View& view = authority_.view();
  const Key& primary = primary_key(view.keys(), Key::CA);
  if (primary.secret().empty() || view.is_removed()) return "";
  for (const Key* key : keys_of(view.keys(), Key::CA)) {
    if (key == &primary || !key->id().starts_with(authority)) continue;
    const auto issued =
        issue(view.state,
              {view.state.identity(), view.state.certificate(), system_clock().wall(), {}, key});
    if (issued) return *issued + key->certificate();
  }
  return view.state.certificate() + primary.certificate();
}

void Registrar::serve(const CallPtr& call) {
  const std::string& key = call->certificate.key_fingerprint;
  if (is_revoked(authority_.view().keys(), key))
    return call->send_refusal(store::EnrollResponse::REMOVED, "");
  if (registry_.revoked.contains(key))
    return call->send_refusal(store::EnrollResponse::TEMPORARY, "the node is being removed");
  if (!call->is_join()) return sync(call);
  // Servers register as soon as they can.
  if (registry_.nodes.empty())
    return refuse(*call,
                  {ErrorCode::Unavailable, "joining needs a leader, and all servers upgraded"});
  if (services_.preshared_tokens_file.empty()) return join(call, std::nullopt);
  const auto find = [call, file = services_.preshared_tokens_file] {
    return read_file(file, kCredentialFileLimitBytes).and_then([&call](std::string text) {
      return find_preshared(std::move(text), call->request.token_secret());
    });
  };
  const auto then = [this, call](const Result<std::optional<store::NodeIdentity>>& found) {
    if (!found)
      log::error("credentials: Cannot use preshared-join-tokens-file", {{"error", found.error()}});
    join(call, found.value_or(std::nullopt));
  };
  if (!run_on_worker(services_.workers, services_.loop, find, then))
    refuse(*call, {ErrorCode::Overloaded, "the server is too busy"});
}

void Registrar::sync(const CallPtr& call) {
  const View& view = authority_.view();
  const auto identity = identify(view.state, registry_, call->peer.enrolling,
                                 call->request.identity(), system_clock().wall());
  if (!identity) return refuse(*call, identity.error());
  if (!identity->is_server()) return grant(*call, *identity);
  if (call->request.keys().lineage() != view.keys().lineage())
    return refuse(*call, {ErrorCode::Forbidden,
                          "the two servers belong to different restores of the cluster"});
  if (call->request.hosts_size() > kWitnessHostsLimit)
    return refuse(*call, {ErrorCode::InvalidArgument, "a witness can have at most 100 host names"});
  if (identity->is_witness()) return grant(*call, *identity);
  call->request.mutable_address()->set_key(call->certificate.key_fingerprint);
  authority_.services().keeper.update(
      [call](Credentials* own) {
        merge(call->request.keys(), own->state.mutable_keys());
        remember_server(call->request.address(), &own->state);
        return Result<void>();
      },
      [this, call, identity](const Result<void>& stored) {
        stored ? grant(*call, *identity)
               : refuse(*call, {ErrorCode::Unavailable, stored.error().message});
      });
}

// The apply rule checks the token, and the names in the registry.
Result<void> Registrar::check_join(const Call& call) const {
  const std::string& name = call.request.identity().name();
  const Key* issuer = find_issuer(authority_.view().keys(), call.peer.enrolling);
  if (registry_.has(name, call.certificate.key_fingerprint)) return {};
  if (call.certificate.attributes && issuer == nullptr)
    return invalid(
        "the node has the credentials of another cluster; delete its credentials-dir first");
  if (registry_.nodes.size() >= kNodesLimit) return invalid("100000 nodes are already registered");
  const bool is_member =
      authority_.is_raft_server(name) || authority_.services().peers.find(name) != nullptr;
  const bool owns_name = issuer != nullptr && call.certificate.holder.name == name;
  if (is_member && !owns_name && registry_.find(name) == nullptr)
    return invalid(
        "the name " + go::quote(name) +
        " is already taken by a member that is not registered; choose another --node-name");
  return {};
}

void Registrar::join(const CallPtr& call, const std::optional<store::NodeIdentity>& preshared) {
  const Instant now = system_clock().wall();
  const store::NodeIdentity& claimed = call->request.identity();
  auto command =
      authority_.make_registration(preshared.value_or(claimed), call->certificate.key_fingerprint,
                                   now + seconds(authority_.view().state.lifetime_s()));
  command.mutable_node()->mutable_identity()->set_name(claimed.name());
  command.mutable_node()->mutable_identity()->set_is_witness(claimed.is_witness());
  command.set_proof(preshared ? store::RegisterNodeCommand::PRESHARED_TOKEN
                              : store::RegisterNodeCommand::TOKEN);
  command.set_secret_hash(net::sha256_hex(call->request.token_secret()));
  // Valid tokens are not limited, so that a stranger behind the same address blocks nobody.
  const auto token = registry_.tokens.find(state::join_token_id(command.secret_hash()));
  const bool is_valid =
      preshared || (token != registry_.tokens.end() &&
                    state::join_token_state(token->second, now.unix_seconds(),
                                            authority_.recovery_epoch()) == "valid");
  const Duration steady = system_clock().steady();
  if (!is_valid && !failures_.of(auth::host_of(call->peer.address), steady).take(steady))
    return call->send_refusal(store::EnrollResponse::TEMPORARY,
                              "too many failed joins from this address; try again later");
  if (preshared && !state::admits_role(*preshared, claimed))
    return refuse(*call, {ErrorCode::Forbidden, std::string("the join token is for the role ") +
                                                    state::role_of(*preshared)});
  // A pod that takes over its own name from a manual certificate has only the pre-shared token.
  const bool is_succession = preshared && !call->certificate.attributes &&
                             !authority_.is_raft_server(claimed.name()) &&
                             authority_.services().peers.find(claimed.name()) != nullptr &&
                             !authority_.services().peers.is_alive(claimed.name());
  if (const auto allowed = check_join(*call); !allowed && !is_succession)
    return refuse(*call, allowed.error());
  authority_.services().control.submit(
      state::make_write(state::Kind::RegisterNode, command),
      [this, call](const Result<std::string>& written) {
        if (!written) return refuse(*call, written.error());
        store::RegisteredNode node;
        node.ParseFromString(*written);
        audit(*call, auth::AuditOutcome::Succeeded,
              std::string("joined as ") + state::role_of(node.identity()));
        grant(*call, node.identity());
      });
}

void Registrar::grant(const Call& call, const store::NodeIdentity& identity) {
  const View& view = authority_.view();
  const std::string& key = call.certificate.key_fingerprint;
  store::EnrollResponse response;
  Instant expiry = call.certificate.expires_at;
  Issue wanted{identity, call.peer.enrolling, system_clock().wall()};
  if (const auto& hosts = call.request.hosts(); identity.is_witness() && !call.is_join())
    wanted.hosts = server_hosts({hosts.begin(), hosts.end()}, identity.name());
  if (call.is_join() || (!holds_keys(identity) && is_due(view.state, wanted))) {
    auto certificate = issue(view.state, wanted);
    if (!certificate) return refuse(call, {ErrorCode::Unavailable, certificate.error().message});
    response.set_certificate(std::move(*certificate));
    expiry = wanted.now + seconds(view.state.lifetime_s());
  }
  *response.mutable_identity() = identity;
  *response.mutable_keys() =
      holds_keys(identity) ? view.keys() : without_server_secrets(view.keys());
  *response.add_servers() = services_.own_address();
  for (const store::ServerAddress& known : view.state.servers()) {
    if (known.key() != view.fingerprint && !is_revoked(view.keys(), known.key()))
      *response.add_servers() = known;
  }
  response.set_server_name(authority_.own_name());
  response.set_active_region(authority_.services().peers.active_region());
  response.set_lifetime_s(view.state.lifetime_s());
  response.set_is_registered(call.is_join() || registry_.has(identity.name(), key));
  call.respond(response.SerializeAsString());

  // A renewal does not wait for the registry, which needs a leader. A failure is repaired by the
  // next sync.
  state::Control& control = authority_.services().control;
  if (call.is_join() || control.leader_name().empty()) return;
  if (response.is_registered() &&
      (identity.is_server() ||
       registry_.find(identity.name())->expires_at() == expiry.unix_seconds()))
    return;
  control.submit(
      state::make_write(state::Kind::RegisterNode,
                        authority_.make_registration(identity, key, expiry)),
      [this, call, is_new = !response.is_registered()](const Result<std::string>& written) {
        if (written && is_new)
          audit(call, auth::AuditOutcome::Succeeded, "registered by its certificate");
      });
}

void Registrar::refuse(const Call& call, const Error& why) {
  const bool is_final = why.code == ErrorCode::Forbidden || why.code == ErrorCode::InvalidArgument;
  if (is_final) audit(call, auth::AuditOutcome::Denied, why.message);
  call.send_refusal(is_final ? store::EnrollResponse::REFUSED : store::EnrollResponse::TEMPORARY,
                    why.message);
}

void Registrar::audit(const Call& call, auth::AuditOutcome outcome, std::string detail) const {
  if (call.is_join())
    detail = "token " + state::join_token_id(net::sha256_hex(call.request.token_secret())) + ": " +
             detail;
  services_.audit.record(
      {.address = call.peer.address,
       .action = call.is_join() ? "join" : "sync credentials",
       .target = call.is_join() ? call.request.identity().name() : call.certificate.holder.name,
       .outcome = outcome,
       .detail = std::move(detail)});
}

}  // namespace dkron::trust
