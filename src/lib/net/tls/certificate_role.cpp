#include "lib/net/tls/certificate_role.h"

#include <openssl/err.h>
#include <openssl/x509v3.h>

#include "lib/base/text/go_text.h"
#include "lib/net/tls/certificate_info.h"
#include "lib/net/tls/certificate_pem.h"

namespace dkron::net {
namespace {

std::string common_name_of(X509* certificate) {
  const X509_NAME* subject = ::X509_get_subject_name(certificate);
  const int index = ::X509_NAME_get_index_by_NID(subject, NID_commonName, -1);
  if (index < 0) return {};
  unsigned char* text = nullptr;
  const int size = ::ASN1_STRING_to_UTF8(
      &text, ::X509_NAME_ENTRY_get_data(::X509_NAME_get_entry(subject, index)));
  if (size < 0) return {};
  std::string name(reinterpret_cast<const char*>(text), static_cast<std::size_t>(size));
  OPENSSL_free(text);
  return name;
}

std::unexpected<Error> reject_certificate(const std::string& why) {
  return fail(ErrorCode::Unavailable, "certificate rejected: " + why);
}

Result<void> check_certificate_host(X509* certificate, const std::string& host) {
  constexpr int kNotAnIpAddress = -2;
  const int has_ip = ::X509_check_ip_asc(certificate, host.c_str(), 0);
  if (has_ip == 1) return {};
  if (has_ip != kNotAnIpAddress) return reject_certificate("IP address mismatch");
  if (::X509_check_host(certificate, host.data(), host.size(), 0, nullptr) == 1) return {};
  return reject_certificate("hostname mismatch");
}

}  // namespace

std::string_view to_string(CertificateRole role) {
  switch (role) {
    case CertificateRole::Server: return "server";
    case CertificateRole::Agent: return "agent";
    case CertificateRole::Cli: return "cli";
    case CertificateRole::None: break;
  }
  return "none";
}

CertificateHolder holder_of(X509* certificate) {
  constexpr unsigned kExactly = X509_CHECK_FLAG_NO_WILDCARDS | X509_CHECK_FLAG_NEVER_CHECK_SUBJECT;
  CertificateHolder holder{CertificateRole::None, common_name_of(certificate)};
  for (const auto role : {CertificateRole::Server, CertificateRole::Agent, CertificateRole::Cli}) {
    const std::string name = std::string(to_string(role)).append(kRoleDomain);
    if (::X509_check_host(certificate, name.data(), name.size(), kExactly, nullptr) == 1)
      holder.role = role;
  }
  return holder;
}

CertificateHolder holder_of(const std::string& pem) {
  const pem::CertificatePtr certificate = pem::read_certificate(pem);
  ::ERR_clear_error();
  return certificate == nullptr ? CertificateHolder() : holder_of(certificate.get());
}

Result<void> check_node(X509* certificate, const ExpectedNode& expected) {
  if (certificate == nullptr) return reject_certificate("the peer sent none");
  if (is_revoked(certificate, expected.revoked)) return reject_certificate("it is revoked");
  const CertificateHolder holder = holder_of(certificate);
  if (holder.role == CertificateRole::None) {
    if (!expected.needs_role) return check_certificate_host(certificate, expected.host);
    return reject_certificate("it has no role; create one with `dkron tls cert create`");
  }
  if (holder.role == CertificateRole::Server) {
    // Servers may share a manual certificate.
    if (expected.name.empty() || holder.name == expected.name ||
        !inspect_certificate(certificate).attributes)
      return {};
    return reject_certificate("it is for the server " + go::quote(holder.name) + ", not for " +
                              go::quote(expected.name));
  }
  if (holder.role == CertificateRole::Agent && !expected.is_server) {
    if (expected.name.empty() || holder.name == expected.name) return {};
    return reject_certificate("it is for the agent " + go::quote(holder.name) + ", not for " +
                              go::quote(expected.name));
  }
  return reject_certificate(go::quote(holder.name) + " has the role " +
                            std::string(to_string(holder.role)) + ", so it is not a " +
                            (expected.is_server ? "server" : "node"));
}

Result<void> check_node(const std::string& pem, const ExpectedNode& expected) {
  return check_node(pem::read_certificate(pem).get(), expected);
}

}  // namespace dkron::net
