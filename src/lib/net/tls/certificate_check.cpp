#include "lib/net/tls/certificate_check.h"

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509_vfy.h>

#include <ctime>
#include <memory>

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

VerifiedChain verify_own_chain(const TlsTexts& texts) {
  const CertificateStack chain = read_certificate_stack(texts.certificate);
  const CertificateStack trusted = read_certificate_stack(texts.trusted);
  const std::unique_ptr<X509_STORE_CTX, decltype(&::X509_STORE_CTX_free)> context(
      ::X509_STORE_CTX_new(), &::X509_STORE_CTX_free);
  ::X509_STORE_CTX_init(context.get(), nullptr, sk_X509_value(chain.get(), 0), chain.get());
  ::X509_STORE_CTX_set0_trusted_stack(context.get(), trusted.get());
  const bool is_valid = ::X509_verify_cert(context.get()) == 1;
  ::ERR_clear_error();
  return {is_valid, ::X509_STORE_CTX_get_error(context.get()),
          CertificateStack(::X509_STORE_CTX_get1_chain(context.get()))};
}

}  // namespace

std::optional<std::string> find_certificate_fault(const TlsTexts& texts) {
  const VerifiedChain chain = verify_own_chain(texts);
  if (chain.is_valid) return std::nullopt;
  return std::string("cert-file does not verify against trusted-ca-file (") +
         ::X509_verify_cert_error_string(chain.error) +
         "), so nodes with the same trusted-ca-file will reject this node";
}

std::int64_t certificate_expiry(const TlsTexts& texts) {
  const CertificateStack chain = verify_own_chain(texts).certificates;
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
