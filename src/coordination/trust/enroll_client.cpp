#include "coordination/trust/enroll_client.h"

#include <algorithm>
#include <future>

#include "coordination/trust/issuing.h"
#include "extensions/discovery/discovery.h"
#include "lib/base/text/lists.h"
#include "lib/base/text/saved_text.h"
#include "lib/base/try.h"
#include "lib/net/tls/enrollment.h"

namespace dkron::trust {
namespace {

using Response = store::EnrollResponse;

constexpr int kKnownServersLimit = 16;
constexpr Duration kLookupTimeout = seconds(3);

// A server's request carries all keys, and gossip can name any address.
Result<void> check_not_witness(const std::string& certificate) {
  if (is_witness_certificate(certificate)) return invalid("it is a witness");
  return {};
}

// For a failure that a damaged token can cause.
std::string with_token_advice(const JoinToken& token, const std::string& failure) {
  if (token.has_altered_addresses()) return kAlteredAddressesText + (" (" + failure + ")");
  if (token.has_checksums()) return failure;
  return failure + ". Also check that the join token is not truncated or mistyped";
}

// These reasons are outcomes of apply rules, whose texts cannot change.
std::string explain_join_refusal(const JoinToken& token, const std::string& name,
                                 const std::string& reason) {
  if (reason == state::name_taken_text(name))
    return reason + ". That shuts the other node down, so give a copy of a machine another name";
  return reason.starts_with("the join token is invalid") ? with_token_advice(token, reason)
                                                         : reason;
}

}  // namespace

Result<Response> call_server(const std::string& address, const Credentials& own,
                             const store::EnrollRequest& request,
                             const std::atomic<bool>* is_canceled, const JoinToken* token) {
  const KeySet& keys = own.state.keys();
  net::EnrollmentCall call{.own = {own.state.certificate(), own.private_key},
                           .revoked = revoked_text(keys),
                           .is_canceled = is_canceled,
                           .check_server = check_not_witness};
  for (const Key* authority : keys_of(keys, Key::CA)) {
    if (!is_retired(keys, *authority)) call.authorities.push_back(authority->id());
  }
  if (token != nullptr) call.authorities = {token->authority};
  DK_ASSIGN(const auto endpoints,
            discovery::discover(address, JoinToken::kDefaultPort, kLookupTimeout));
  Error error;
  for (const config::HostPort& endpoint : endpoints) {
    call.host = endpoint.host;
    call.port = endpoint.port;
    const auto bytes = net::call_enrollment(call, request.SerializeAsString());
    Response response;
    if (!bytes || !response.ParseFromString(*bytes)) {
      error = bytes ? Error{ErrorCode::Corrupt, "its response is malformed"} : bytes.error();
      continue;
    }
    response.set_reason(escape_control_characters(response.reason()));
    if (response.refusal() != Response::TEMPORARY) return response;
    error = {ErrorCode::Unavailable, response.reason()};
  }
  return fail(error.code, address + ": " + error.message);
}

store::EnrollRequest make_sync_request(const Credentials& own) {
  store::EnrollRequest request;
  *request.mutable_identity() = own.state.identity();
  if (holds_keys(own.state.identity())) *request.mutable_keys() = own.state.keys();
  if (own.state.identity().is_witness()) {
    request.mutable_keys()->set_lineage(own.state.keys().lineage());
    *request.mutable_hosts() = own.state.witness_hosts();
  }
  return request;
}

std::vector<Result<Response>> call_servers(const std::vector<std::string>& addresses,
                                           const Credentials& own,
                                           const store::EnrollRequest& request,
                                           const std::function<bool()>& gives_up) {
  std::atomic<bool> is_canceled = false;
  std::vector<std::future<Result<Response>>> calls;
  calls.reserve(addresses.size());
  for (const std::string& address : addresses) {
    // Calls overlap only if a server is slow, because a burst of handshakes delays Raft.
    if (!calls.empty()) calls.back().wait_for(milliseconds(100));
    calls.push_back(std::async(std::launch::async,
                               [&] { return call_server(address, own, request, &is_canceled); }));
  }
  std::vector<Result<Response>> results;
  for (auto& call : calls) {
    while (call.wait_for(milliseconds(50)) != std::future_status::ready) is_canceled = gives_up();
    results.push_back(call.get());
  }
  return results;
}

void remember_server(const store::ServerAddress& server, store::NodeCredentials* own) {
  const auto is_same = [&server](const auto& known) {
    return known.SerializeAsString() == server.SerializeAsString();
  };
  const auto is_removed = [own](const auto& known) { return is_revoked(own->keys(), known.key()); };
  // A sync without news must not cost a write.
  if (server.rpc().empty() || (std::ranges::any_of(own->servers(), is_same) &&
                               std::ranges::none_of(own->servers(), is_removed)))
    return;
  store::NodeCredentials next;
  *next.add_servers() = server;
  for (const store::ServerAddress& known : own->servers()) {
    if (known.key() != server.key() && known.rpc() != server.rpc() &&
        !is_revoked(own->keys(), known.key()) && next.servers_size() < kKnownServersLimit)
      *next.add_servers() = known;
  }
  *own->mutable_servers() = next.servers();
}

void take_response(const Response& response, Credentials* own) {
  store::NodeCredentials& state = own->state;
  if (response.refusal() == Response::REMOVED)
    return revoke(own->fingerprint, state.mutable_keys());
  if (response.keys().lineage() < state.keys().lineage()) return;
  const bool is_new = primary_key(state.keys(), Key::CA).secret().empty();
  if (is_new) state.set_lifetime_s(response.lifetime_s());
  // Servers never learn of the keys that only an adopted agent has.
  if (!holds_keys(response.identity())) {
    auto& keys = *state.mutable_keys()->mutable_keys();
    const auto is_adopted = [](const Key& key) { return key.serial() <= kAdoptedSerial; };
    keys.erase(std::remove_if(keys.begin(), keys.end(), is_adopted), keys.end());
    state.mutable_keys()->clear_revocation_lists();
  }
  merge(response.keys(), state.mutable_keys());
  if (!holds_keys(response.identity())) state.set_synced_digest(digest_of(response.keys()));
  *state.mutable_identity() = response.identity();
  if (!response.certificate().empty()) state.set_certificate(response.certificate());
  // A server keeps its own list, to which each other server adds itself.
  if (is_new) *state.mutable_servers() = response.servers();
  if (!response.servers().empty()) remember_server(response.servers(0), &state);
}

Result<Credentials> join(const CredentialStore& store, const JoinToken& token,
                         const std::string& name, const std::atomic<bool>* is_canceled) {
  // The key is on disk before a server learns of it.
  DK_ASSIGN(const Credentials own, store.update([](Credentials*) { return Result<void>(); }));
  const Error removed{ErrorCode::Conflict, "this node was removed from the cluster"};
  if (own.is_removed()) return fail(removed);
  const store::NodeIdentity& identity = own.state.identity();
  if (own.has_joined() &&
      (identity.name() != name || !state::has_same_role(identity, token.role()))) {
    return invalid(std::string("this node has joined as the ") + state::role_of(identity) + " " +
                   identity.name() + ". " + kNewIdentityAdvice);
  }
  store::EnrollRequest request;
  request.set_token_secret(token.secret);
  *request.mutable_identity() = token.role();
  request.mutable_identity()->set_name(name);
  std::vector<Error> errors;
  for (const std::string& address : token.addresses) {
    const auto response = call_server(address, own, request, is_canceled, &token);
    if (!response) {
      errors.push_back(response.error());
      continue;
    }
    if (response->refusal() == Response::REMOVED) return fail(removed);
    if (response->refusal() != Response::NONE)
      return fail(ErrorCode::Forbidden, explain_join_refusal(token, name, response->reason()));
    if (token.is_witness && !response->identity().is_witness())
      return invalid("the server does not support witnesses; upgrade all servers");
    return store.update([&response](Credentials* credentials) {
      // The operator's token decides, even for a cluster of an earlier lineage.
      credentials->state.mutable_keys()->set_lineage(response->keys().lineage());
      if (!holds_keys(response->identity())) credentials->state.clear_keys();
      take_response(*response, credentials);
      credentials->state.set_joined_region(response->active_region());
      return Result<void>();
    });
  }
  const bool is_foreign = std::ranges::all_of(
      errors, [](const Error& error) { return error.code == ErrorCode::Unauthenticated; });
  return fail(is_foreign ? ErrorCode::Unauthenticated : ErrorCode::Unavailable,
              with_token_advice(token, "cannot join through any server of the token: " +
                                           joined(errors, "; ", &Error::message)));
}

}  // namespace dkron::trust
