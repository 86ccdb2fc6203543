#include "lib/net/tls/certificate_issuer.h"

#include <arpa/inet.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>
#include <memory>

#include <algorithm>
#include <utility>

#include "lib/base/clock.h"
#include "lib/base/random.h"
#include "lib/base/text/ascii.h"
#include "lib/base/text/base64.h"
#include "lib/base/text/go_text.h"
#include "lib/base/text/saved_text.h"
#include "lib/base/try.h"
#include "lib/net/tls/certificate_pem.h"

namespace dkron::net {
namespace {

constexpr long kBackdateSeconds = kCertificateBackdating.count();
constexpr std::int64_t kAuthorityStartUnixSeconds = 946'684'800;  // The year 2000.
constexpr std::size_t kDnsNameLimitBytes = 253;

using Extensions = std::vector<std::pair<int, std::string>>;

struct Signer {
  X509* certificate = nullptr;  // Null: the new certificate signs itself.
  EVP_PKEY* key = nullptr;
};

bool add_extensions(X509* certificate, X509* issuer, const Extensions& extensions) {
  X509V3_CTX context{};
  ::X509V3_set_ctx(&context, issuer, certificate, nullptr, nullptr, 0);
  return std::ranges::all_of(extensions, [&](const auto& wanted) {
    X509_EXTENSION* extension =
        ::X509V3_EXT_conf_nid(nullptr, &context, wanted.first, wanted.second.c_str());
    const bool is_added = extension != nullptr && ::X509_add_ext(certificate, extension, -1) == 1;
    ::X509_EXTENSION_free(extension);
    return is_added;
  });
}

Result<std::string> sign_key(EVP_PKEY* key, const std::string& name, Instant now, Instant expiry,
                             Extensions extensions, Signer signer) {
  const pem::CertificatePtr owner(::X509_new(), &::X509_free);
  X509* made = owner.get();
  if (signer.certificate == nullptr) signer = {made, key};
  extensions.emplace_back(NID_subject_key_identifier, "hash");
  extensions.emplace_back(NID_authority_key_identifier, "keyid,issuer");
  const bool is_signed =
      key != nullptr && made != nullptr && ::X509_set_version(made, X509_VERSION_3) == 1 &&
      ::ASN1_INTEGER_set_uint64(::X509_get_serialNumber(made), system_random().next() | 1U) == 1 &&
      ::ASN1_TIME_set(::X509_getm_notBefore(made), now.unix_seconds() - kBackdateSeconds) !=
          nullptr &&
      ::ASN1_TIME_set(::X509_getm_notAfter(made), expiry.unix_seconds()) != nullptr &&
      ::X509_set_pubkey(made, key) == 1 &&
      ::X509_NAME_add_entry_by_NID(::X509_get_subject_name(made), NID_commonName, V_ASN1_UTF8STRING,
                                   reinterpret_cast<const unsigned char*>(name.c_str()), -1, -1,
                                   0) == 1 &&
      ::X509_set_issuer_name(made, ::X509_get_subject_name(signer.certificate)) == 1 &&
      add_extensions(made, signer.certificate, extensions) &&
      ::X509_sign(made, signer.key, ::EVP_sha256()) > 0;
  if (!is_signed) return fail(ErrorCode::Internal, "OpenSSL could not create the certificate");
  return to_pem(made);
}

Result<KeyPair> sign_new_key(const std::string& name, std::int64_t days, Extensions extensions,
                             Signer signer) {
  if (days < 1 || days > kCertificateDaysLimit)
    return invalid("the number of days must be between 1 and 36500");
  DK_ASSIGN(std::string key, create_private_key());
  const Instant now = system_clock().wall();
  // A CA cannot be renewed, so it must stay valid when a clock that was ahead is corrected.
  const Instant start =
      signer.certificate == nullptr
          ? std::min(now, Instant::nearest(kAuthorityStartUnixSeconds + kBackdateSeconds, 0))
          : now;
  DK_ASSIGN(std::string certificate,
            sign_key(pem::read_key(key).get(), name, start, now + hours(24 * days),
                     std::move(extensions), signer));
  return KeyPair{std::move(certificate), std::move(key)};
}

Extensions leaf_extensions(CertificateRole role, std::string names) {
  return {
      {NID_basic_constraints, "critical,CA:FALSE"},
      {NID_key_usage, "critical,digitalSignature"},
      {NID_ext_key_usage, role == CertificateRole::Cli ? "clientAuth" : "serverAuth,clientAuth"},
      {NID_subject_alt_name, std::move(names)}};
}

Result<void> check_holder_name(const std::string& name) {
  if (name.empty() || name.size() > kCertificateNameLimitBytes ||
      escape_control_characters(name) != name)
    return invalid("the name must be 1 to 200 bytes of UTF-8 without control characters");
  return {};
}

bool is_ip_address(const std::string& text) {
  in6_addr address{};
  return ::inet_pton(AF_INET, text.c_str(), &address) == 1 ||
         ::inet_pton(AF_INET6, text.c_str(), &address) == 1;
}

Result<void> check_dns_name(const std::string& text) {
  const std::string name = ascii_lower(text);
  const std::string_view rest = std::string_view(name).substr(name.starts_with("*.") ? 2 : 0);
  const bool is_valid =
      !rest.empty() && name.size() <= kDnsNameLimitBytes &&
      rest.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-_.") == std::string_view::npos &&
      !rest.starts_with('.') && !rest.ends_with('.') && !rest.contains("..");
  if (!is_valid || is_ip_address(name)) return invalid(go::quote(text) + " is not a DNS name");
  for (const auto role : {CertificateRole::Server, CertificateRole::Agent, CertificateRole::Cli}) {
    if (name == std::string(to_string(role)).append(kRoleDomain))
      return invalid("the DNS name " + go::quote(text) + " is reserved, because it states a role");
  }
  return {};
}

Result<std::string> alternative_names(const CertificateRequest& request) {
  if (request.ip_addresses.size() + request.dns_names.size() > kCertificateHostsLimit)
    return invalid("a certificate can have at most 100 IP addresses and DNS names");
  std::string names = "DNS:";
  names.append(to_string(request.holder.role)).append(kRoleDomain);
  if (request.holder.role != CertificateRole::Cli) names += ",DNS:localhost,IP:127.0.0.1,IP:::1";
  for (const std::string& name : request.dns_names) {
    if (auto valid = check_dns_name(name); !valid) return fail(valid.error());
    names.append(",DNS:").append(name);
  }
  for (const std::string& address : request.ip_addresses) {
    if (!is_ip_address(address)) return invalid(go::quote(address) + " is not an IP address");
    names.append(",IP:").append(address);
  }
  return names;
}

Result<void> check_signer(const Signer& signer, std::int64_t days) {
  if (signer.certificate == nullptr || ::X509_check_ca(signer.certificate) == 0)
    return invalid("the CA file does not start with the PEM certificate of an authority");
  if (signer.key == nullptr) return invalid("the CA key is not an unencrypted PEM private key");
  if (::X509_check_private_key(signer.certificate, signer.key) != 1)
    return invalid("the CA key does not match the CA certificate");
  int days_left = 0;
  int seconds_left = 0;
  ::ASN1_TIME_diff(&days_left, &seconds_left, nullptr, ::X509_get0_notAfter(signer.certificate));
  if (days <= days_left || days > kCertificateDaysLimit) return {};
  if (days_left < 1)
    return invalid(
        "the CA has expired or expires within a day; create a new one, unless this machine's clock "
        "is wrong");
  return invalid("the CA expires in " + std::to_string(days_left) +
                 " days, before the certificate would; request fewer days, or create a new CA");
}

// Takes the entries of the previous list, if that is the signer's only.
Result<void> copy_revocations(const std::string& previous, const Signer& signer, X509_CRL* list) {
  if (previous.empty()) return {};
  const pem::BioPtr text = pem::open_text(previous);
  const pem::RevocationListPtr old = pem::read_revocation_list(text.get());
  if (old == nullptr || ::X509_CRL_verify(old.get(), signer.key) != 1 ||
      pem::read_revocation_list(text.get()) != nullptr)
    return invalid("the existing file is not a single revocation list of this CA");
  const auto* entries = ::X509_CRL_get_REVOKED(old.get());
  for (int i = 0; i < sk_X509_REVOKED_num(entries); ++i) {
    X509_REVOKED* copy = ::X509_REVOKED_dup(sk_X509_REVOKED_value(entries, i));
    if (copy == nullptr || ::X509_CRL_add0_revoked(list, copy) != 1)
      return fail(ErrorCode::Internal, "OpenSSL could not copy the revocation list");
  }
  return {};
}

bool add_revocation(X509* certificate, ASN1_TIME* time, X509_CRL* list) {
  X509_REVOKED* entry = nullptr;
  if (::X509_CRL_get0_by_cert(list, &entry, certificate) == 1) return true;
  entry = ::X509_REVOKED_new();
  return entry != nullptr && ::X509_CRL_add0_revoked(list, entry) == 1 &&
         ::X509_REVOKED_set_serialNumber(entry, ::X509_get_serialNumber(certificate)) == 1 &&
         ::X509_REVOKED_set_revocationDate(entry, time) == 1;
}

}  // namespace

// The names of two authorities differ, so that a node can trust both while one replaces the other.
Result<KeyPair> create_authority(std::int64_t days) {
  return sign_new_key("dkron CA " + std::to_string(system_random().next()), days,
                      {{NID_basic_constraints, "critical,CA:TRUE,pathlen:0"},
                       {NID_key_usage, "critical,keyCertSign,cRLSign"}},
                      {});
}

Result<KeyPair> issue_certificate(const KeyPair& authority, const CertificateRequest& request) {
  const std::string& name = request.holder.name;
  DK_TRY(check_holder_name(name));
  auto names = alternative_names(request);
  if (!names) return fail(names.error());
  const pem::CertificatePtr certificate = pem::read_certificate(authority.certificate);
  const pem::KeyPtr key = pem::read_key(authority.key);
  const Signer signer{certificate.get(), key.get()};
  if (auto usable = check_signer(signer, request.days); !usable) return fail(usable.error());
  return sign_new_key(name, request.days, leaf_extensions(request.holder.role, std::move(*names)),
                      signer);
}

Result<std::string> create_private_key() {
  const pem::KeyPtr key(EVP_EC_gen("P-256"), &::EVP_PKEY_free);
  if (key == nullptr) return fail(ErrorCode::Internal, "OpenSSL could not create a key");
  return pem::write([&key](BIO* bio) {
    return ::PEM_write_bio_PrivateKey(bio, key.get(), nullptr, nullptr, 0, nullptr, nullptr);
  });
}

Result<std::string> self_sign(const std::string& key) {
  const Instant now = system_clock().wall();
  return sign_key(pem::read_key(key).get(), "new node", now, now + hours(24), {}, {});
}

bool is_certificate_host(const std::string& host) {
  return is_ip_address(host) || check_dns_name(host);
}

Result<std::string> certify(const KeyPair& authority, const std::string& key_holder,
                            const CertificateInfo& content) {
  DK_TRY(check_holder_name(content.holder.name));
  const pem::CertificatePtr issuer = pem::read_certificate(authority.certificate);
  const pem::KeyPtr key = pem::read_key(authority.key);
  const Signer signer{issuer.get(), key.get()};
  DK_TRY(check_signer(signer, 0));
  const pem::CertificatePtr holder = pem::read_certificate(key_holder);
  if (holder == nullptr) return invalid("the node's certificate is damaged");
  std::string names = "DNS:";
  names.append(to_string(content.holder.role)).append(kRoleDomain);
  names.append(",URI:").append(kAttributesPrefix) += encode_base64(content.attributes.value_or(""));
  for (const std::string& host : content.hosts) {
    if (!is_certificate_host(host)) return invalid(go::quote(host) + " is not a host name");
    names.append(is_ip_address(host) ? ",IP:" : ",DNS:").append(host);
  }
  return sign_key(::X509_get0_pubkey(holder.get()), content.holder.name, content.issued_at,
                  content.expires_at, leaf_extensions(content.holder.role, std::move(names)),
                  signer);
}

Result<std::string> revoke_certificate(const KeyPair& authority, const std::string& previous_list,
                                       const std::string& certificate) {
  const pem::CertificatePtr issuer = pem::read_certificate(authority.certificate);
  const pem::KeyPtr key = pem::read_key(authority.key);
  const Signer signer{issuer.get(), key.get()};
  if (auto usable = check_signer(signer, 0); !usable) return fail(usable.error());
  const pem::CertificatePtr revoked = pem::read_certificate(certificate);
  if (revoked == nullptr || ::X509_verify(revoked.get(), signer.key) != 1 ||
      ::X509_cmp(revoked.get(), signer.certificate) == 0)
    return invalid("the file does not start with a PEM certificate that this CA has issued");
  const pem::RevocationListPtr owner(::X509_CRL_new(), &::X509_CRL_free);
  X509_CRL* list = owner.get();
  const std::unique_ptr<ASN1_TIME, decltype(&::ASN1_TIME_free)> now(
      ::X509_gmtime_adj(nullptr, -kBackdateSeconds), &::ASN1_TIME_free);
  const Error failure{ErrorCode::Internal, "OpenSSL could not create the revocation list"};
  if (list == nullptr || now == nullptr) return fail(failure);
  if (auto copied = copy_revocations(previous_list, signer, list); !copied)
    return fail(copied.error());
  const bool is_signed =
      ::X509_CRL_set_issuer_name(list, ::X509_get_subject_name(signer.certificate)) == 1 &&
      ::X509_CRL_set1_lastUpdate(list, now.get()) == 1 &&
      ::X509_CRL_set1_nextUpdate(list, ::X509_get0_notAfter(signer.certificate)) == 1 &&
      add_revocation(revoked.get(), now.get(), list) && ::X509_CRL_sort(list) == 1 &&
      ::X509_CRL_sign(list, signer.key, ::EVP_sha256()) > 0;
  std::string text =
      is_signed ? pem::write([list](BIO* bio) { return ::PEM_write_bio_X509_CRL(bio, list); }) : "";
  if (text.empty()) return fail(failure);
  return text;
}

}  // namespace dkron::net
