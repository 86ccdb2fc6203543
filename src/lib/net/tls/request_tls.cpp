#include "lib/net/tls/request_tls.h"

#include "lib/base/clock.h"
#include "lib/net/http/http_url.h"

namespace dkron::net {

RequestTls::RequestTls(const FetchOptions& options, const std::string& url, bool is_shared,
                       bool has_secure_proxy)
    : settings_{.trust = nullptr, .ca_file = options.ca_file}, since_(system_clock().steady()) {
  if (has_secure_proxy) {
    // libcurl would give the proxy's connection the server's store and session too.
    if (options.ca_file.empty()) settings_.trust = find_trust("");
    return;
  }
  if (!options.verify_peer) {
    settings_.trust = trust_in_anybody();
  } else {
    settings_.trust =
        is_shared && options.ca_file.empty() ? find_default_trust() : find_trust(options.ca_file);
  }
  if (!is_shared || settings_.trust == nullptr) return;
  settings_.session_key = url_origin(url) + " " + options.unix_socket;
  append_file_version(options.certificate_file, &settings_.session_key);
  append_file_version(options.key_file, &settings_.session_key);
}

bool RequestTls::give_up_session() const {
  return !settings_.session_key.empty() &&
         settings_.trust->sessions.suspend(settings_.session_key, since_, system_clock().steady());
}

}  // namespace dkron::net
