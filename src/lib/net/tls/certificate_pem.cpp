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

KeyPtr read_key(const std::string& text) {
  const auto no_passphrase = [](char*, int, int, void*) { return -1; };
  return {::PEM_read_bio_PrivateKey(open_text(text).get(), nullptr, no_passphrase, nullptr),
          &::EVP_PKEY_free};
}

std::string write(const std::function<int(BIO*)>& to_bio) {
  const BioPtr bio(::BIO_new(::BIO_s_mem()), &::BIO_free);
  if (to_bio(bio.get()) != 1) return {};
  char* data = nullptr;
  const long size = BIO_get_mem_data(bio.get(), &data);
  return {data, static_cast<std::size_t>(size)};
}

RevocationListPtr read_revocation_list(BIO* text) {
  RevocationListPtr list(::PEM_read_bio_X509_CRL(text, nullptr, nullptr, nullptr),
                         &::X509_CRL_free);
  ::ERR_clear_error();
  return list;
}

}  // namespace dkron::net::pem
