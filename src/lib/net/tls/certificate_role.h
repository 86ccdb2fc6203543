// What a certificate says about its holder, and who is at the other end of a connection.
//
// The role is one of the DNS names server.dkron, agent.dkron and cli.dkron among the subject
// alternative names. The holder's name is the common name. Values and pure functions, thread-safe.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "lib/base/error.h"

struct x509_st;

namespace dkron::net {

// Ordered by falling privilege. A certificate with several roles has the last of them.
enum class CertificateRole : std::uint8_t { None, Server, Agent, Cli };
std::string_view to_string(CertificateRole role);
inline constexpr std::string_view kRoleDomain = ".dkron";

struct CertificateHolder {
  CertificateRole role = CertificateRole::None;
  std::string name{};
};
CertificateHolder holder_of(x509_st* certificate);
// Of the first certificate in the PEM text. Without one, the holder has no role and no name.
CertificateHolder holder_of(const std::string& pem);

struct PeerIdentity {
  std::string address{};                           // host:port
  std::optional<CertificateHolder> certificate{};  // Only if it was verified.
  // With TLS, the connection's reader gets a local socket. This is the abstract address of that
  // socket's peer. Unlike a descriptor number, it is never reused. Empty without TLS.
  std::string socket_name{};
  std::weak_ptr<void> connection{};  // With TLS; expires after the connection has closed.
  // On an enrollment connection, the client's certificate (PEM), which has not been verified.
  std::string enrolling{};
};
inline constexpr std::string_view kSocketNamePrefix = "dkron-peer-";

// What a caller requires of the node that it connects to, once the certificate chain is verified.
// A certificate with a role is valid at any address. One without must contain the host.
struct ExpectedNode {
  std::string host{};  // A name or an IP address.
  bool is_server = false;
  bool needs_role = false;
  std::string name{};     // An agent's certificate must have it, unless it is empty.
  std::string revoked{};  // See is_revoked(). The lists are trusted as they are.
};
Result<void> check_node(x509_st* certificate, const ExpectedNode& expected);
Result<void> check_node(const std::string& pem, const ExpectedNode& expected);

}  // namespace dkron::net
