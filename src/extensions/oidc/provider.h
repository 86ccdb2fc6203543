// Provider: this server's copy of an issuer's discovery document and keys.
//
// Nothing is fetched until it is needed, so a server starts while the provider is down.
//  1. A copy older than kFreshFor is fetched again before it is used. So a key that the provider
//     has withdrawn stops working.
//  2. If that fails, the copy is used until it is kUsableFor old, and nobody waits for retries.
//  3. Fetches are rate limited, because anyone can send a token with an unknown key.
// Main loop's thread.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "domain/auth/rate_limit.h"
#include "domain/config/login_settings.h"
#include "extensions/oidc/key_set.h"
#include "lib/base/clock.h"
#include "lib/net/http/http_client.h"

namespace dkron::oidc {

// Responds later, on the main loop's thread, and never after the Provider has been destroyed.
using OnFetched = std::function<void(const Result<net::FetchResult>&)>;
using Fetch = std::function<void(net::FetchOptions, OnFetched)>;

struct Metadata {
  std::string authorization_url;  // These two are empty for an issuer without logins.
  std::string token_url;
  bool takes_secret_in_body = false;
  KeySet keys{};
};

class Provider {
 public:
  static constexpr Duration kFreshFor = minutes(5);
  static constexpr Duration kUsableFor = hours(1);
  static constexpr int kFetchBurst = 5;
  static constexpr Duration kFetchInterval = seconds(10);
  static constexpr Duration kTimeout = seconds(5);
  static constexpr std::size_t kResponseLimitBytes = std::size_t{1024} * 1024;
  static constexpr std::size_t kWaitingLimit = 1'000;

  Provider(const Clock& clock, config::Issuer issuer, Fetch fetch)
      : clock_(clock), issuer_(std::move(issuer)), fetch_(std::move(fetch)) {}

  const config::Issuer& issuer() const { return issuer_; }

  // Both may respond at once. Unavailable if there is no usable copy.
  using OnMetadata = std::function<void(const Result<const Metadata*>&)>;
  void get_metadata(OnMetadata done);
  // Fetches the keys again if none of them has signed the token.
  void check_signature(const std::shared_ptr<const Jwt>& jwt,
                       std::function<void(const Result<void>&)> done);

  // Sends a request with the issuer's CA certificates and the limits above.
  void send(net::FetchOptions request, OnFetched done) const;

 private:
  Result<const Metadata*> current() const;
  bool is_younger_than(Duration age) const;
  void refresh(OnMetadata done);
  void get_document(const std::string& url, std::function<void(const std::string&)> use);
  void on_discovery(const std::string& body);
  void finish(Result<Metadata> fetched);

  const Clock& clock_;
  const config::Issuer issuer_;
  const Fetch fetch_;
  auth::RateLimit fetches_{kFetchBurst, kFetchInterval};
  std::optional<Metadata> metadata_;
  Duration fetched_at_{0};
  std::string failure_;              // Of the last fetch. Empty if it succeeded.
  std::vector<OnMetadata> waiting_;  // Not empty while a fetch is running.
};

}  // namespace dkron::oidc
