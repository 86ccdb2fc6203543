// Owners of OpenSSL's objects, for the files of net/ that read or write certificates.
#pragma once

#include <openssl/pem.h>

#include <memory>
#include <string>

namespace dkron::net::pem {

using BioPtr = std::unique_ptr<BIO, decltype(&::BIO_free)>;
using CertificatePtr = std::unique_ptr<X509, decltype(&::X509_free)>;
using KeyPtr = std::unique_ptr<EVP_PKEY, decltype(&::EVP_PKEY_free)>;

// `text` must outlive the result.
inline BioPtr open_text(const std::string& text) {
  return {::BIO_new_mem_buf(text.data(), static_cast<int>(text.size())), &::BIO_free};
}

// The first one; null if there is none.
inline CertificatePtr read_certificate(const std::string& text) {
  return {::PEM_read_bio_X509(open_text(text).get(), nullptr, nullptr, nullptr), &::X509_free};
}

}  // namespace dkron::net::pem
