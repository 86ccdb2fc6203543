#include "extensions/oidc/provider.h"

#include <algorithm>
#include <boost/json.hpp>
#include <utility>

#include "extensions/oidc/encoding.h"
#include "lib/base/log.h"
#include "lib/net/http/http.h"

namespace dkron::oidc {
namespace {

// Empty unless the document has a URL there that is as well protected as the issuer's. An issuer
// without logins may publish no endpoints, as Kubernetes does, or a URN, as Amazon EKS does.
std::string protected_url(const boost::json::object& document, std::string_view name,
                          const std::string& issuer) {
  const std::string url = string_of(document, name);
  const bool is_downgrade = url.starts_with("http:") && issuer.starts_with("https");
  return config::is_protected_url(url) && !is_downgrade ? url : "";
}

Result<void> check_discovery(const boost::json::object& document, const std::string& issuer) {
  if (const std::string named = string_of(document, "issuer"); named != issuer)
    return invalid("it calls itself " + quote_briefly(named) + "; the setting must match exactly");
  if (protected_url(document, "jwks_uri", issuer).empty())
    return invalid("its jwks_uri is not an https URL");
  return {};
}

bool supports_only_secret_in_body(const boost::json::object& document) {
  const boost::json::value* listed = document.if_contains("token_endpoint_auth_methods_supported");
  if (listed == nullptr || !listed->is_array()) return false;
  const auto has = [listed](const char* method) {
    return std::ranges::contains(listed->get_array(), boost::json::value(method));
  };
  return has("client_secret_post") && !has("client_secret_basic");
}

}  // namespace

void Provider::get_metadata(OnMetadata done) {
  if (is_younger_than(kFreshFor)) return done(current());
  if (failure_.empty() || !is_younger_than(kUsableFor)) return refresh(std::move(done));
  if (waiting_.empty()) refresh([](const auto&) {});
  done(current());
}

void Provider::check_signature(const std::shared_ptr<const Jwt>& jwt,
                               std::function<void(const Result<void>&)> done) {
  const auto verify = [jwt](const Metadata* metadata) { return metadata->keys.verify(*jwt); };
  get_metadata([this, verify, done = std::move(done),
                known = metadata_ ? std::optional(fetched_at_) : std::nullopt](const auto& first) {
    const Result<void> verified = first.and_then(verify);
    if (verified || !first || known != fetched_at_) return done(verified);
    refresh([verify, done](const auto& second) { done(second.and_then(verify)); });
  });
}

void Provider::send(net::FetchOptions request, OnFetched done) const {
  if (net::find_header(request.headers, "Accept").empty())
    request.headers.emplace_back("Accept", "application/json");
  request.headers.emplace_back("User-Agent", "dkron");
  request.timeout = kTimeout;
  request.body_limit_bytes = kResponseLimitBytes;
  request.ca_file = issuer_.ca_file;
  request.uses_proxy = true;
  request.redirect_limit = 0;
  fetch_(std::move(request), [done = std::move(done)](const Result<net::FetchResult>& response) {
    if (response && response->body_truncated)
      return done(fail(ErrorCode::TooLarge, "its response is larger than 1 MiB"));
    done(response);
  });
}

bool Provider::is_younger_than(Duration age) const {
  return metadata_ && clock_.steady() - fetched_at_ < age;
}

Result<const Metadata*> Provider::current() const {
  if (is_younger_than(kUsableFor)) return &*metadata_;
  return fail(ErrorCode::Unavailable,
              "cannot use the identity provider " + issuer_.url + ": " +
                  (failure_.empty() ? "too many requests are waiting for it" : failure_));
}

void Provider::refresh(OnMetadata done) {
  const bool is_running = !waiting_.empty();
  if (is_running ? waiting_.size() >= kWaitingLimit : !fetches_.take(clock_.steady()))
    return done(current());
  waiting_.push_back(std::move(done));
  if (is_running) return;
  std::string url = issuer_.url;
  if (url.ends_with('/')) url.pop_back();
  get_document(url + "/.well-known/openid-configuration",
               [this](const std::string& body) { on_discovery(body); });
}

void Provider::get_document(const std::string& url, std::function<void(const std::string&)> use) {
  net::FetchOptions request;
  request.url = url;
  // The Kubernetes API server refuses to serve its keys as plain JSON.
  request.headers = {{"Accept", "application/json, application/jwk-set+json"}};
  send(std::move(request), [this, url, use = std::move(use)](const auto& response) {
    if (!response) return finish(fail(response.error()));
    if (response->status != 200)
      return finish(invalid(url + " responded with status " + std::to_string(response->status)));
    use(response->body);
  });
}

void Provider::on_discovery(const std::string& body) {
  const auto document = parse_object(body);
  if (!document) return finish(invalid("its discovery document is not a JSON object"));
  if (auto checked = check_discovery(*document, issuer_.url); !checked)
    return finish(fail(checked.error()));
  get_document(string_of(*document, "jwks_uri"), [this, document](const std::string& keys) {
    finish(KeySet::parse(keys).transform([&](const KeySet& set) {
      return Metadata{protected_url(*document, "authorization_endpoint", issuer_.url),
                      protected_url(*document, "token_endpoint", issuer_.url),
                      supports_only_secret_in_body(*document), set};
    }));
  });
}

void Provider::finish(Result<Metadata> fetched) {
  failure_ = fetched ? "" : fetched.error().message;
  if (fetched) {
    metadata_ = std::move(*fetched);
    fetched_at_ = clock_.steady();
  } else {
    log::warning("oidc: Could not fetch the identity provider's keys",
                 {{"issuer", issuer_.url}, {"error", failure_}});
  }
  for (const OnMetadata& done : std::exchange(waiting_, {})) done(current());
}

}  // namespace dkron::oidc
