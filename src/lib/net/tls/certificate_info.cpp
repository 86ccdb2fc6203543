#include "lib/net/tls/certificate_info.h"

#include <arpa/inet.h>
#include <fmt/format.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/sha.h>
#include <openssl/x509v3.h>

#include <array>

#include "lib/base/text/base64.h"
#include "lib/net/tls/certificate_pem.h"

namespace dkron::net {
namespace {

std::string_view asn1_bytes(const ASN1_STRING* text) {
  return {reinterpret_cast<const char*>(::ASN1_STRING_get0_data(text)),
          static_cast<std::size_t>(::ASN1_STRING_length(text))};
}

Instant asn1_instant(const ASN1_TIME* time) {
  std::tm fields{};
  return Instant::nearest(::ASN1_TIME_to_tm(time, &fields) == 1 ? ::timegm(&fields) : 0, 0);
}

std::string key_fingerprint_of(X509* certificate) {
  return sha256_hex(asn1_bytes(::X509_get0_pubkey_bitstr(certificate)));
}

void read_alternative_name(const GENERAL_NAME& name, CertificateInfo* info) {
  if (name.type != GEN_DNS && name.type != GEN_URI && name.type != GEN_IPADD) return;
  const std::string_view bytes = asn1_bytes(name.d.ia5);
  if (name.type == GEN_URI && bytes.starts_with(kAttributesPrefix))
    info->attributes = decode_base64(bytes.substr(kAttributesPrefix.size())).value_or("");
  if (name.type == GEN_DNS &&
      bytes != fmt::format("{}{}", to_string(info->holder.role), kRoleDomain))
    info->hosts.emplace_back(bytes);
  if (name.type == GEN_IPADD && (bytes.size() == 4 || bytes.size() == 16)) {
    std::array<char, INET6_ADDRSTRLEN> text{};
    ::inet_ntop(bytes.size() == 4 ? AF_INET : AF_INET6, bytes.data(), text.data(), text.size());
    info->hosts.emplace_back(text.data());
  }
}

}  // namespace

CertificateInfo inspect_certificate(X509* certificate) {
  std::array<unsigned char, SHA256_DIGEST_LENGTH> hash{};
  ::X509_digest(certificate, ::EVP_sha256(), hash.data(), nullptr);
  CertificateInfo info{holder_of(certificate), fmt::format("{:02x}", fmt::join(hash, "")),
                       key_fingerprint_of(certificate),
                       asn1_instant(::X509_get0_notBefore(certificate)) + kCertificateBackdating,
                       asn1_instant(::X509_get0_notAfter(certificate))};
  auto* names = static_cast<GENERAL_NAMES*>(
      ::X509_get_ext_d2i(certificate, NID_subject_alt_name, nullptr, nullptr));
  for (int i = 0; i < sk_GENERAL_NAME_num(names); ++i)
    read_alternative_name(*sk_GENERAL_NAME_value(names, i), &info);
  ::GENERAL_NAMES_free(names);
  return info;
}

Result<CertificateInfo> inspect_certificate(const std::string& pem) {
  const pem::CertificatePtr certificate = pem::read_certificate(pem);
  ::ERR_clear_error();
  if (certificate == nullptr) return invalid("it is not a PEM certificate");
  return inspect_certificate(certificate.get());
}

std::string to_pem(X509* certificate) {
  return pem::write([certificate](BIO* bio) { return ::PEM_write_bio_X509(bio, certificate); });
}

std::vector<std::string> split_certificates(const std::string& pem) {
  std::vector<std::string> all;
  const pem::BioPtr text = pem::open_text(pem);
  while (X509* certificate = ::PEM_read_bio_X509(text.get(), nullptr, nullptr, nullptr)) {
    all.push_back(to_pem(certificate));
    ::X509_free(certificate);
  }
  ::ERR_clear_error();
  return all;
}

bool is_signed_by(const std::string& certificate, const std::string& authority) {
  const pem::CertificatePtr leaf = pem::read_certificate(certificate);
  const pem::CertificatePtr issuer = pem::read_certificate(authority);
  const bool is_signed = leaf != nullptr && issuer != nullptr &&
                         ::X509_verify(leaf.get(), ::X509_get0_pubkey(issuer.get())) == 1;
  ::ERR_clear_error();
  return is_signed;
}

bool is_revoked(X509* certificate, const std::string& revoked) {
  if (revoked.contains(key_fingerprint_of(certificate))) return true;
  if (!revoked.contains("CRL-----")) return false;
  const pem::BioPtr text = pem::open_text(revoked);
  while (const pem::RevocationListPtr list = pem::read_revocation_list(text.get())) {
    X509_REVOKED* entry = nullptr;
    if (::X509_CRL_get0_by_cert(list.get(), &entry, certificate) == 1) return true;
  }
  return false;
}

bool is_revoked(const std::string& certificate, const std::string& revoked) {
  const pem::CertificatePtr read = pem::read_certificate(certificate);
  return read == nullptr || is_revoked(read.get(), revoked);
}

std::string sha256_hex(std::string_view bytes) {
  std::array<unsigned char, SHA256_DIGEST_LENGTH> hash{};
  ::SHA256(reinterpret_cast<const unsigned char*>(bytes.data()), bytes.size(), hash.data());
  return fmt::format("{:02x}", fmt::join(hash, ""));
}

}  // namespace dkron::net
