#include "coordination/trust/issuing.h"

#include <algorithm>

#include "core/state/typed_rows.h"
#include "lib/base/try.h"
#include "lib/net/tls/certificate_issuer.h"

namespace dkron::trust {
namespace {

bool is_forgiven(const store::NodeCredentials& server, Instant expiry, Instant now) {
  return expiry.unix_seconds() >= server.forgives_since() &&
         now.unix_seconds() < server.forgives_until();
}

void note_running(Instant now, store::NodeCredentials* server) {
  const std::int64_t stopped_at = server->running_at();
  const seconds absence(now.unix_seconds() - stopped_at);
  if (std::chrono::abs(absence) < heartbeat_interval(*server)) return;
  server->set_running_at(now.unix_seconds());
  if (stopped_at == 0 || absence.count() * 4 < server->lifetime_s()) return;
  if (server->forgives_until() < stopped_at) server->set_forgives_since(stopped_at);
  server->set_forgives_until(now.unix_seconds() + server->lifetime_s());
}

}  // namespace

const Key* find_issuer(const KeySet& keys, const std::string& certificate) {
  for (const Key* authority : keys_of(keys, Key::CA)) {
    if (net::is_signed_by(certificate, authority->certificate())) return authority;
  }
  return nullptr;
}

bool is_witness_certificate(const std::string& certificate) {
  const auto info = net::inspect_certificate(certificate);
  store::NodeIdentity identity;
  return info && info->attributes && identity.ParseFromString(*info->attributes) &&
         identity.is_witness();
}

std::vector<std::string> server_hosts(std::vector<std::string> wanted, const std::string& name) {
  wanted.insert(wanted.end(), {"localhost", "127.0.0.1", "::1", name});
  std::erase_if(wanted, std::not_fn(net::is_certificate_host));
  std::ranges::sort(wanted);
  wanted.erase(std::unique(wanted.begin(), wanted.end()), wanted.end());
  return wanted;
}

Result<std::string> issue(const store::NodeCredentials& server, const Issue& request) {
  const Key* chosen = &primary_key(server.keys(), Key::CA);
  // This server may be a stage behind, and must not take a node back to the earlier CA.
  const Key* issuer = find_issuer(server.keys(), request.key_holder);
  if (issuer != nullptr && is_newer(*issuer, *chosen)) chosen = issuer;
  const Key& authority = request.authority != nullptr ? *request.authority : *chosen;
  const auto role =
      request.identity.is_server() ? net::CertificateRole::Server : net::CertificateRole::Agent;
  return net::certify({authority.certificate(), authority.secret()}, request.key_holder,
                      {.holder = {role, request.identity.name()},
                       .issued_at = request.now,
                       .expires_at = request.now + seconds(server.lifetime_s()),
                       .hosts = request.hosts,
                       .attributes = state::to_row_bytes(request.identity)});
}

bool is_due(const store::NodeCredentials& server, const Issue& request) {
  const auto info = net::inspect_certificate(request.key_holder);
  const Key* issuer = find_issuer(server.keys(), request.key_holder);
  if (!info || issuer == nullptr || is_newer(primary_key(server.keys(), Key::CA), *issuer))
    return true;
  return has_renewal_time_come(*info, request.now) ||
         info->expires_at - info->issued_at > seconds(server.lifetime_s()) ||
         info->hosts != request.hosts || info->attributes != state::to_row_bytes(request.identity);
}

Duration heartbeat_interval(const store::NodeCredentials& server) {
  return std::clamp<Duration>(seconds(server.lifetime_s() / 10), seconds(1), hours(1));
}

Result<void> renew_server(std::vector<std::string> hosts, Instant now,
                          store::NodeCredentials* server) {
  if (server->lifetime_s() == 0) server->set_lifetime_s(kDefaultLifetime.count());
  note_running(now, server);
  // An adopted server gets the CA's key with its first sync.
  if (primary_key(server->keys(), Key::CA).secret().empty()) return {};
  hosts.insert(hosts.end(), server->adopted_hosts().begin(), server->adopted_hosts().end());
  const Issue request{server->identity(), server->certificate(), now,
                      server_hosts(std::move(hosts), server->identity().name())};
  if (!is_due(*server, request)) return {};
  DK_ASSIGN(*server->mutable_certificate(), issue(*server, request));
  return {};
}

Result<store::NodeIdentity> identify(const store::NodeCredentials& server,
                                     const state::Registry& registry,
                                     const std::string& certificate,
                                     const store::NodeIdentity& claimed, Instant now) {
  const auto deny = [](const std::string& why) {
    return fail(ErrorCode::Forbidden, why + "; run `dkron join` on the node with a new token");
  };
  const Key* issuer = find_issuer(server.keys(), certificate);
  if (issuer == nullptr) return deny("the node's certificate is from another CA");
  if (net::is_revoked(certificate, revoked_text(server.keys())))
    return deny("the node's certificate is revoked");
  DK_ASSIGN(const auto info, net::inspect_certificate(certificate));
  const std::string& name = info.holder.name;
  const bool is_server = info.holder.role == net::CertificateRole::Server;
  if (!is_server && info.holder.role != net::CertificateRole::Agent)
    return deny("the certificate is not that of a server or an agent");
  if (!is_server && info.expires_at <= now && !is_forgiven(server, info.expires_at, now))
    return deny("the node's certificate expired at " + format_rfc3339(info.expires_at) +
                ", unless the server's clock is ahead");

  const store::RegisteredNode* registered = registry.find(name);
  if (registered != nullptr && !registered->identity().is_witness() &&
      is_witness_certificate(certificate))
    return fail(ErrorCode::Forbidden, state::name_taken_text(name));
  if (registry.has(name, info.key_fingerprint)) return registered->identity();
  if (is_retired(server.keys(), *issuer))
    return deny("the node's certificate is from a retired CA");
  if (registered != nullptr && !(is_server && registered->identity().is_server()))
    return fail(ErrorCode::Forbidden, state::name_taken_text(name));
  store::NodeIdentity identity = claimed;
  if (info.attributes) identity.ParseFromString(*info.attributes);
  identity.set_name(name);
  identity.set_is_server(is_server);
  if (!is_server) identity.clear_is_witness();
  if (identity.ByteSizeLong() > 2'048) return deny("the node's tags are too large");
  return identity;
}

}  // namespace dkron::trust
