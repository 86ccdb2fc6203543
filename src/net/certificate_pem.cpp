#include "net/certificate_pem.h"

#include <openssl/pem.h>

namespace dkron::net::pem {

BioPtr open_text(const std::string& text) {
  return {::BIO_new_mem_buf(text.data(), static_cast<int>(text.size())), &::BIO_free};
}

CertificatePtr read_certificate(const std::string& text) {
  return {::PEM_read_bio_X509(open_text(text).get(), nullptr, nullptr, nullptr), &::X509_free};
}

}  // namespace dkron::net::pem
