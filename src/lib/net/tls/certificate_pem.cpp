#include "lib/net/tls/certificate_pem.h"

#include <openssl/err.h>
#include <openssl/pem.h>

namespace dkron::net::pem {

BioPtr open_text(const std::string& text) {
  return {::BIO_new_mem_buf(text.data(), static_cast<int>(text.size())), &::BIO_free};
}

CertificatePtr read_certificate(const std::string& text) {
  return {::PEM_read_bio_X509(open_text(text).get(), nullptr, nullptr, nullptr), &::X509_free};
}

RevocationListPtr read_revocation_list(BIO* text) {
  RevocationListPtr list(::PEM_read_bio_X509_CRL(text, nullptr, nullptr, nullptr),
                         &::X509_CRL_free);
  ::ERR_clear_error();
  return list;
}

}  // namespace dkron::net::pem
