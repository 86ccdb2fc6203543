// How far a node trusts the other end of a connection to its RPC port, and the table that finds a
// call's connection. Thread-safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <shared_mutex>
#include <string>
#include <unordered_map>

#include "domain/auth/principal.h"
#include "lib/net/tls/certificate_role.h"

namespace dkron::rpc {

enum class Trust : std::uint8_t {
  Server,  // Also every peer of a node that has neither authentication nor a role.
  Agent,
  Client,      // Has the permissions of its token or password.
  Unverified,  // Authentication is on, but TLS is not, so a peer is what it claims to be.
};

struct TrustSettings {
  bool requires_authentication = false;
  bool has_tls = false;
  bool has_role = false;  // This node's own certificate.

  // Whether a certificate without a role no longer counts as a node's.
  bool needs_roles() const { return requires_authentication && has_role; }
};
Trust trust_of(const net::PeerIdentity& peer, const TrustSettings& settings);

struct Peer {
  net::PeerIdentity identity{};
  Trust trust = Trust::Client;
};
using PeerPtr = std::shared_ptr<const Peer>;

// How the audit log and errors name a peer before it has presented any credentials.
auth::PrincipalPtr principal_of(const Peer& peer);

// gRPC reports only the address of a call's socket. With TLS that is a local socket, whose unique
// name leads to the identity that the handshake verified.
class ConnectionTable {
 public:
  void add(Peer peer);
  // `uri` is gRPC's name for the peer. Null if its connection has closed.
  PeerPtr find(const std::string& uri) const;

 private:
  mutable std::shared_mutex mutex_;
  std::unordered_map<std::string, PeerPtr> by_socket_name_;
  std::size_t size_after_sweep_ = 0;
  Trust plain_trust_ = Trust::Client;  // All connections without TLS have the same.
};

}  // namespace dkron::rpc
