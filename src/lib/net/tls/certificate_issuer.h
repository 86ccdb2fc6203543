// Creates a certificate authority and the certificates that it signs, with ECDSA P-256 keys.
//
// Reads the system's clock and random generator, and no files. Thread-safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "lib/net/tls/certificate_info.h"
#include "lib/net/tls/certificate_role.h"

namespace dkron::net {

struct KeyPair {  // PEM
  std::string certificate;
  std::string key;
};

inline constexpr std::int64_t kCertificateDaysLimit = 36'500;
inline constexpr std::size_t kCertificateNameLimitBytes = 200;
inline constexpr std::size_t kCertificateHostsLimit = 100;

Result<KeyPair> create_authority(std::int64_t days);

struct CertificateRequest {
  CertificateHolder holder;
  std::int64_t days = 0;
  // For clients that verify an address. A node's certificate always has the loopback addresses.
  std::vector<std::string> ip_addresses{};
  std::vector<std::string> dns_names{};
};
// Refuses a certificate that would outlive its authority.
Result<KeyPair> issue_certificate(const KeyPair& authority, const CertificateRequest& request);

Result<std::string> create_private_key();
// A certificate that nobody trusts. It lets a TLS handshake prove the possession of the key.
Result<std::string> self_sign(const std::string& key);

bool is_certificate_host(const std::string& host);

// A certificate with this content, except its fingerprints, for the key in the certificate
// `key_holder`.
Result<std::string> certify(const KeyPair& authority, const std::string& key_holder,
                            const CertificateInfo& content);

// A revocation list (PEM) with the certificate and the entries of `previous_list`, which may be
// empty. It is valid for as long as the authority.
Result<std::string> revoke_certificate(const KeyPair& authority, const std::string& previous_list,
                                       const std::string& certificate);

}  // namespace dkron::net
