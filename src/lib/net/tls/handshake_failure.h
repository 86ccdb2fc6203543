// A failed TLS handshake of an HTTP request, in the words of Go's client. For net/ only.
#pragma once

#include <string>
#include <string_view>

#include "lib/base/error_detail.h"

namespace dkron::net {

// `curl_text` is libcurl's description of the failure.
inline Error handshake_failure(std::string_view curl_text, bool has_failed_verification) {
  const auto says = [curl_text](std::string_view words) { return curl_text.contains(words); };
  if (says("wrong version number"))
    return {ErrorCode::Io, "http: server gave HTTP response to HTTPS client"};
  if (!has_failed_verification) return {ErrorCode::Io, "tls: " + std::string(curl_text)};
  const std::string prefix = "tls: failed to verify certificate: x509: ";
  if (says("self-signed") || says("self signed") || says("unable to get")) {
    return {ErrorCode::Io, prefix + "certificate signed by unknown authority",
            ErrorDetail::UnknownAuthority};
  }
  if (says("expired") || says("not yet valid")) {
    return {ErrorCode::Io, prefix + "certificate has expired or is not yet valid",
            ErrorDetail::CertificateNotCurrent};
  }
  return {ErrorCode::Io, prefix + std::string(curl_text)};
}

}  // namespace dkron::net
