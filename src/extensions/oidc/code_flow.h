// CodeFlow: the server's side of an OpenID Connect login, with an authorization code and PKCE.
//
// It keeps nothing between the two steps; see pkce.h. Main loop's thread.
#pragma once

#include <functional>
#include <string>
#include <utility>

#include "extensions/oidc/verifier.h"

namespace dkron::oidc {

class CodeFlow {
 public:
  static constexpr std::size_t kCodeLimitBytes = 8'192;
  // Requests to the provider's token endpoint. Further logins fail with Unavailable.
  static constexpr std::size_t kRunningLimit = 64;

  CodeFlow(const Clock& clock, const config::Login& settings, Fetch fetch)
      : settings_(settings), verifier_(clock, settings.oidc, std::move(fetch)) {}

  // Responds with the address to which the browser must go.
  void start(const std::string& challenge, const std::string& state,
             std::function<void(const Result<std::string>&)> done);
  // Redeems the code that the browser has brought back.
  void finish(const std::string& code, const std::string& verifier, OnIdentity done);

 private:
  void get_endpoints(Provider::OnMetadata done);
  net::FetchOptions token_request(const Metadata& metadata, const std::string& code,
                                  const std::string& verifier) const;

  const config::Login settings_;
  Verifier verifier_;
  std::size_t running_ = 0;
};

}  // namespace dkron::oidc
