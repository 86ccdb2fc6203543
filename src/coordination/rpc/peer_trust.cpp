#include "coordination/rpc/peer_trust.h"

#include <mutex>
#include <utility>

namespace dkron::rpc {
namespace {

constexpr std::size_t kSweepSlack = 64;

// "10.0.0.1:51234" of "ipv4:10.0.0.1:51234", and "[::1]:51234" of "ipv6:%5B::1%5D:51234".
std::string address_in_uri(const std::string& uri) {
  std::string address = uri.substr(uri.find(':') + 1);
  if (address.starts_with("%5B")) address.replace(0, 3, "[");
  if (const std::size_t at = address.rfind("%5D"); at != std::string::npos)
    address.replace(at, 3, "]");
  return address;
}

}  // namespace

Trust trust_of(const net::PeerIdentity& peer, const TrustSettings& settings) {
  if (!settings.has_tls)
    return settings.requires_authentication ? Trust::Unverified : Trust::Server;
  if (!peer.certificate)
    return settings.requires_authentication || settings.has_role ? Trust::Client : Trust::Server;
  switch (peer.certificate->role) {
    case net::CertificateRole::Server: return Trust::Server;
    case net::CertificateRole::Agent: return Trust::Agent;
    case net::CertificateRole::Cli: return Trust::Client;
    case net::CertificateRole::None: break;
  }
  return settings.needs_roles() ? Trust::Client : Trust::Server;
}

auth::PrincipalPtr principal_of(const Peer& peer) {
  const bool is_server = peer.trust == Trust::Server;
  if (!peer.identity.certificate)
    return is_server ? auth::unrestricted_principal() : auth::anonymous_principal();
  return std::make_shared<const auth::Principal>(
      auth::Principal{.kind = auth::Principal::Kind::Certificate,
                      .name = peer.identity.certificate->name,
                      .is_admin = is_server});
}

void ConnectionTable::add(Peer peer) {
  const std::unique_lock lock(mutex_);
  if (peer.identity.socket_name.empty()) {
    plain_trust_ = peer.trust;
    return;
  }
  if (by_socket_name_.size() >= 2 * size_after_sweep_ + kSweepSlack) {
    std::erase_if(by_socket_name_,
                  [](const auto& entry) { return entry.second->identity.connection.expired(); });
    size_after_sweep_ = by_socket_name_.size();
  }
  const std::string name = peer.identity.socket_name;
  by_socket_name_[name] = std::make_shared<const Peer>(std::move(peer));
}

PeerPtr ConnectionTable::find(const std::string& uri) const {
  const std::shared_lock lock(mutex_);
  if (uri.starts_with("ipv"))
    return std::make_shared<const Peer>(Peer{{address_in_uri(uri)}, plain_trust_});
  const std::size_t at = uri.find(net::kSocketNamePrefix);
  if (at == std::string::npos) return nullptr;
  const auto found = by_socket_name_.find(uri.substr(at));
  return found == by_socket_name_.end() ? nullptr : found->second;
}

}  // namespace dkron::rpc
