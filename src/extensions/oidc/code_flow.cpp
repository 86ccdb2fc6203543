#include "extensions/oidc/code_flow.h"

#include "extensions/oidc/encoding.h"
#include "extensions/oidc/pkce.h"
#include "lib/base/text/base64.h"

namespace dkron::oidc {
namespace {

using FormFields = std::initializer_list<std::pair<std::string_view, std::string_view>>;

std::string encode_form(FormFields fields) {
  std::string form;
  for (const auto& [name, value] : fields)
    form.append(form.empty() ? "" : "&").append(name).append("=").append(net::encode_query(value));
  return form;
}

// The description of an error is left out, because providers repeat the code in it.
Result<std::string> read_id_token(const Result<net::FetchResult>& response) {
  const auto unavailable = [](const std::string& reason) {
    return fail(ErrorCode::Unavailable, "the identity provider issued no ID token: " + reason);
  };
  if (!response) return unavailable(response.error().message);
  const auto body = parse_object(response->body).value_or(boost::json::object());
  const std::string error = string_of(body, "error");
  if (error == "invalid_grant") {
    return fail(ErrorCode::Unauthenticated,
                "the identity provider refused the code: it has expired, has been used, or belongs "
                "to another login. Log in again");
  }
  std::string token = string_of(body, "id_token");
  if (response->status == 200 && !token.empty()) return token;
  return unavailable("it responded with status " + std::to_string(response->status) +
                     (error.empty() ? "" : " and the error " + quote_briefly(error)) +
                     ". Check oidc-client-id and oidc-client-secret");
}

}  // namespace

void CodeFlow::start(const std::string& challenge, const std::string& state,
                     std::function<void(const Result<std::string>&)> done) {
  get_endpoints([this, challenge, state, done = std::move(done)](const auto& metadata) {
    if (!metadata) return done(fail(metadata.error()));
    const std::string& url = (*metadata)->authorization_url;
    done(url + (!url.contains('?') ? "?" : "&") +
         encode_form({{"response_type", "code"},
                      {"client_id", settings_.oidc.audience},
                      {"redirect_uri", settings_.redirect_url},
                      {"scope", settings_.scopes},
                      {"state", state},
                      {"nonce", nonce_of(challenge)},
                      {"code_challenge", challenge},
                      {"code_challenge_method", "S256"}}));
  });
}

void CodeFlow::finish(const std::string& code, const std::string& verifier, OnIdentity done) {
  if (code.empty() || code.size() > kCodeLimitBytes)
    return done(invalid("the code must be 1 to 8192 bytes long"));
  if (!is_pkce_value(verifier)) return done(invalid("code_verifier must be 32 bytes in Base64url"));
  get_endpoints([this, code, verifier, done = std::move(done)](const auto& metadata) {
    if (!metadata) return done(fail(metadata.error()));
    if (running_ == kRunningLimit)
      return done(fail(ErrorCode::Unavailable, "too many logins are running; try again shortly"));
    ++running_;
    verifier_.provider().send(token_request(**metadata, code, verifier),
                              [this, verifier, done](const Result<net::FetchResult>& response) {
                                --running_;
                                const auto token = read_id_token(response);
                                if (!token) return done(fail(token.error()));
                                verifier_.verify_id_token(*token, nonce_of(challenge_of(verifier)),
                                                          done);
                              });
  });
}

void CodeFlow::get_endpoints(Provider::OnMetadata done) {
  verifier_.provider().get_metadata([done = std::move(done)](const auto& metadata) {
    if (metadata && ((*metadata)->authorization_url.empty() || (*metadata)->token_url.empty()))
      return done(fail(ErrorCode::Unavailable,
                       "the identity provider does not offer logins: its authorization_endpoint "
                       "and token_endpoint must be https URLs"));
    done(metadata);
  });
}

net::FetchOptions CodeFlow::token_request(const Metadata& metadata, const std::string& code,
                                          const std::string& verifier) const {
  const std::string& client = settings_.oidc.audience;
  const std::string& secret = settings_.client_secret;
  net::FetchOptions request;
  request.method = "POST";
  request.url = metadata.token_url;
  request.headers = {{"Content-Type", "application/x-www-form-urlencoded"}};
  request.body = encode_form({{"grant_type", "authorization_code"},
                              {"code", code},
                              {"code_verifier", verifier},
                              {"redirect_uri", settings_.redirect_url}});
  if (secret.empty()) {
    request.body += "&" + encode_form({{"client_id", client}});
  } else if (metadata.takes_secret_in_body) {
    request.body += "&" + encode_form({{"client_id", client}, {"client_secret", secret}});
  } else {
    const std::string pair = net::encode_query(client) + ":" + net::encode_query(secret);
    request.headers.emplace_back("Authorization", "Basic " + encode_base64(pair));
  }
  return request;
}

}  // namespace dkron::oidc
