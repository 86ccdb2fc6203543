#include "lib/net/tls/certificate_check.h"

#include <fmt/format.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <openssl/x509_vfy.h>
#include <openssl/x509v3.h>

#include <ctime>
#include <memory>

#include "lib/base/host_name.h"
#include "lib/net/tls/certificate_info.h"

namespace dkron::net {
namespace {

struct FreeCertificateStack {
  void operator()(STACK_OF(X509) * stack) const { sk_X509_pop_free(stack, X509_free); }
};
using CertificateStack = std::unique_ptr<STACK_OF(X509), FreeCertificateStack>;

CertificateStack read_certificate_stack(const std::string& pem) {
  const std::unique_ptr<BIO, decltype(&::BIO_free)> bio(
      ::BIO_new_mem_buf(pem.data(), static_cast<int>(pem.size())), &::BIO_free);
  CertificateStack stack(sk_X509_new_null());
  while (X509* certificate = ::PEM_read_bio_X509(bio.get(), nullptr, nullptr, nullptr))
    sk_X509_push(stack.get(), certificate);
  return stack;
}

struct VerifiedChain {
  bool is_valid = false;
  int error = X509_V_OK;
  CertificateStack certificates;  // The node's own, and its issuers as far as they were found.
};

// The minimum strength of keys and signatures that this system's handshakes accept.
int handshake_security_level() {
  static const int level = [] {
    const std::unique_ptr<SSL_CTX, decltype(&::SSL_CTX_free)> context(
        ::SSL_CTX_new(::TLS_client_method()), &::SSL_CTX_free);
    return ::SSL_CTX_get_security_level(context.get());
  }();
  return level;
}

VerifiedChain build_chain(const TlsTexts& texts) {
  const CertificateStack chain = read_certificate_stack(texts.certificate);
  const CertificateStack trusted = read_certificate_stack(texts.trusted);
  const std::unique_ptr<X509_STORE_CTX, decltype(&::X509_STORE_CTX_free)> context(
      ::X509_STORE_CTX_new(), &::X509_STORE_CTX_free);
  ::X509_STORE_CTX_init(context.get(), nullptr, sk_X509_value(chain.get(), 0), chain.get());
  ::X509_STORE_CTX_set0_trusted_stack(context.get(), trusted.get());
  ::X509_STORE_CTX_set_default(context.get(), "ssl_server");
  ::X509_VERIFY_PARAM_set_auth_level(::X509_STORE_CTX_get0_param(context.get()),
                                     handshake_security_level());
  const bool is_valid = ::X509_verify_cert(context.get()) == 1;
  ::ERR_clear_error();
  return {is_valid, ::X509_STORE_CTX_get_error(context.get()),
          CertificateStack(::X509_STORE_CTX_get1_chain(context.get()))};
}

std::optional<std::string> explain_validity(const STACK_OF(X509) * chain) {
  // The CA comes last, and a new certificate does not help while the CA is not valid.
  for (int i = sk_X509_num(chain) - 1; i >= 0; --i) {
    X509* certificate = sk_X509_value(chain, i);
    const bool is_early = ::X509_cmp_current_time(::X509_get0_notBefore(certificate)) > 0;
    if (!is_early && ::X509_cmp_current_time(::X509_get0_notAfter(certificate)) > 0) continue;
    const CertificateInfo info = inspect_certificate(certificate);
    const bool is_authority = ::X509_check_ca(certificate) != 0;
    const char* remedy = "replace the certificate";
    if (info.attributes) remedy = "check that its node can renew it";
    if (is_authority) remedy = is_early ? "wait until then, or create a new CA" : "replace the CA";
    return fmt::format(
        "{}certificate {} by the clock of {}: it is valid {} {}. Correct the clock on either side, "
        "or if both are right, {}",
        is_authority ? "the CA's " : "", is_early ? "is not yet valid" : "has expired", host_name(),
        is_early ? "from" : "until",
        format_rfc3339(is_early ? info.issued_at - kCertificateBackdating : info.expires_at),
        remedy);
  }
  return std::nullopt;
}

}  // namespace

std::string explain_verify_error(long error, const stack_st_X509* chain) {
  std::string text = ::X509_verify_cert_error_string(error);
  if (error == X509_V_ERR_CRL_NOT_YET_VALID || error == X509_V_ERR_CRL_HAS_EXPIRED)
    return text + " by the clock of " + host_name() + ". Correct the clock, or replace the list";
  if (error != X509_V_ERR_CERT_NOT_YET_VALID && error != X509_V_ERR_CERT_HAS_EXPIRED) return text;
  return explain_validity(chain).value_or(text + ". Check the clock on both sides");
}

std::optional<std::string> find_validity_fault(const std::string& pem) {
  const CertificateStack certificates = read_certificate_stack(pem);
  ::ERR_clear_error();
  return explain_validity(certificates.get());
}

std::optional<std::string> find_certificate_fault(const TlsTexts& texts) {
  const VerifiedChain chain = build_chain(texts);
  if (chain.is_valid) return std::nullopt;
  return std::string("cert-file does not verify against trusted-ca-file (") +
         explain_verify_error(chain.error, chain.certificates.get()) +
         "), so nodes with the same trusted-ca-file will reject this node";
}

Result<void> verify_chain(const std::string& chain, const std::string& trusted) {
  const VerifiedChain built = build_chain({chain, {}, trusted});
  if (built.is_valid) return {};
  const std::string cause = explain_verify_error(built.error, built.certificates.get());
  // A signature fails if another CA has the same name as the trusted one.
  const bool is_foreign = built.error == X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY ||
                          built.error == X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN ||
                          built.error == X509_V_ERR_CERT_SIGNATURE_FAILURE;
  return invalid(is_foreign ? "it was issued by another CA (" + cause + ")" : cause);
}

std::int64_t certificate_expiry(const TlsTexts& texts) {
  const CertificateStack chain = build_chain(texts).certificates;
  std::int64_t earliest = 0;
  for (int i = 0; i < sk_X509_num(chain.get()); ++i) {
    std::tm fields{};
    if (::ASN1_TIME_to_tm(::X509_get0_notAfter(sk_X509_value(chain.get(), i)), &fields) != 1)
      continue;
    const std::int64_t expiry = ::timegm(&fields);
    if (earliest == 0 || expiry < earliest) earliest = expiry;
  }
  return earliest;
}

}  // namespace dkron::net
