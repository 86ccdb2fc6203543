// Owners of OpenSSL's objects, for the files of net/ that read or write certificates.
#pragma once

#include <functional>
#include <memory>
#include <string>

struct X509_crl_st;
struct bio_st;
struct evp_pkey_st;
struct x509_st;

namespace dkron::net::pem {

using BioPtr = std::unique_ptr<bio_st, int (*)(bio_st*)>;
using CertificatePtr = std::unique_ptr<x509_st, void (*)(x509_st*)>;
using KeyPtr = std::unique_ptr<evp_pkey_st, void (*)(evp_pkey_st*)>;
using RevocationListPtr = std::unique_ptr<X509_crl_st, void (*)(X509_crl_st*)>;

// `text` must outlive the result.
BioPtr open_text(const std::string& text);
// The first one; null if there is none.
CertificatePtr read_certificate(const std::string& text);
// Null if there is none, or if it is encrypted.
KeyPtr read_key(const std::string& text);

// What `to_bio` writes; empty unless it returns 1.
std::string write(const std::function<int(bio_st*)>& to_bio);

// The next one; null if there is none.
RevocationListPtr read_revocation_list(bio_st* text);

}  // namespace dkron::net::pem
