// What a certificate contains. Pure functions on PEM texts; thread-safe.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "lib/base/error.h"
#include "lib/base/time.h"
#include "lib/net/tls/certificate_role.h"

namespace dkron::net {

// A certificate is valid at once on a machine whose clock is a little slow.
inline constexpr seconds kCertificateBackdating = hours(1);
// Starts the URI among the alternative names that holds CertificateInfo::attributes, in Base64.
inline constexpr std::string_view kAttributesPrefix = "dkron:node:";

struct CertificateInfo {
  CertificateHolder holder{};
  std::string fingerprint{};  // SHA-256, in hex.
  std::string key_fingerprint{};
  Instant issued_at{};
  Instant expires_at{};
  std::vector<std::string> hosts{};         // DNS names and IP addresses, without the role.
  std::optional<std::string> attributes{};  // Only in certificates that the cluster issued.
};

// Of the first certificate. It verifies nothing.
Result<CertificateInfo> inspect_certificate(const std::string& pem);
CertificateInfo inspect_certificate(x509_st* certificate);

std::vector<std::string> split_certificates(const std::string& pem);
std::string to_pem(x509_st* certificate);

// Verifies the signature, but not the period of validity.
bool is_signed_by(const std::string& certificate, const std::string& authority);

// `revoked` holds revocation lists (PEM) and fingerprints of keys.
bool is_revoked(x509_st* certificate, const std::string& revoked);
bool is_revoked(const std::string& certificate, const std::string& revoked);

std::string sha256_hex(std::string_view bytes);

}  // namespace dkron::net
