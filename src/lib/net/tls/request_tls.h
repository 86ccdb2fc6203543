// RequestTls: the trust and the TLS session for one connection of an HTTP request. For net/ only.
#pragma once

#include <string>

#include "lib/net/http/http_client.h"
#include "lib/net/tls/client_trust.h"

namespace dkron::net {

class RequestTls {
 public:
  // With `is_shared`, it resumes the sessions of other requests that have the same settings.
  RequestTls(const FetchOptions& options, const std::string& url, bool is_shared,
             bool has_secure_proxy);

  // A CURL*, which must have connected before this is destroyed.
  void set_up(void* curl) const { set_up_client_tls(curl, &settings_); }
  // After a failed handshake. Returns whether a session may be to blame; the next one has none.
  bool give_up_session() const;

 private:
  ClientTls settings_;
  Duration since_;
};

}  // namespace dkron::net
