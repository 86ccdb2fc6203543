// Who gets a certificate, and when. Functions without state, which take the time; thread-safe.
#pragma once

#include <string>
#include <vector>

#include "coordination/trust/credential_store.h"
#include "core/state/nodes/registry.h"
#include "lib/net/tls/certificate_info.h"

namespace dkron::trust {

inline constexpr seconds kDefaultLifetime = hours(90 * 24);

inline Instant renewal_time(const net::CertificateInfo& certificate) {
  return certificate.issued_at + (certificate.expires_at - certificate.issued_at) / 2;
}

// It also has if the certificate was issued by a clock that was ahead.
inline bool has_renewal_time_come(const net::CertificateInfo& certificate, Instant now) {
  return now >= renewal_time(certificate) ||
         now < certificate.issued_at - net::kCertificateBackdating / 2;
}

// Null if no CA of the set has signed it.
const Key* find_issuer(const KeySet& keys, const std::string& certificate);

// Whether the cluster issued it to a witness. It verifies nothing.
bool is_witness_certificate(const std::string& certificate);

// The hosts for a server's certificate: the valid ones of `wanted`, its name and loopback.
std::vector<std::string> server_hosts(std::vector<std::string> wanted, const std::string& name);

struct Issue {
  const store::NodeIdentity& identity;
  const std::string& key_holder;  // A certificate with the node's key.
  Instant now;
  std::vector<std::string> hosts{};
  const Key* authority = nullptr;  // Null: the primary one.
};
Result<std::string> issue(const store::NodeCredentials& server, const Issue& request);
// Whether `request.key_holder` should be replaced.
bool is_due(const store::NodeCredentials& server, const Issue& request);

// Renews a server's certificate if it is due, and records that the server is running. After a long
// downtime, it starts to forgive the certificates that have expired meanwhile.
Result<void> renew_server(std::vector<std::string> hosts, Instant now,
                          store::NodeCredentials* server);
Duration heartbeat_interval(const store::NodeCredentials& server);

// The identity of the node that presents this certificate in a sync. `claimed` supplies the tags of
// a manual certificate. Forbidden if the node needs a join token.
Result<store::NodeIdentity> identify(const store::NodeCredentials& server,
                                     const state::Registry& registry,
                                     const std::string& certificate,
                                     const store::NodeIdentity& claimed, Instant now);

}  // namespace dkron::trust
