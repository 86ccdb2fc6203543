// The settings and checks of the http executor.
#include <boost/json.hpp>
#include <chrono>

#include "extensions/executor/builtin.h"
#include "extensions/executor/http/http_config.h"
#include "lib/base/text/ascii.h"
#include "lib/base/text/go_text.h"

namespace dkron::executor {
namespace {

std::vector<Setting> http_settings() {
  using enum Setting::Type;
  using enum Setting::Use;
  return {
      {"method", "Method", Text, Required, "The request method, such as GET or POST.", "", false,
       "verb"},
      {"url", "URL", Text, Required, "The URL to request.", "", false, "uri endpoint"},
      {"expectCode", "Successful status codes", Text, Common,
       "The status codes that count as success, such as 200,204 or 200-299 or 2xx.", "2xx", false,
       "status statusCode expectedCode expectStatus expected_status"},
      {"expectBody", "Expected body", Text, Rare,
       "A regular expression (RE2) that must match part of the response body."},
      {"headers", "Headers", Text, Rare,
       R"(Request headers as JSON, such as ["Accept: text/plain"] or {"Accept": "text/plain"}.)"},
      {"body", "Body", MultilineText, Rare, "The request body as text.", "", false,
       "data payload json"},
      {"bodyBase64", "Body in Base64", Text, Rare, "The request body, encoded in Base64."},
      {"username", "User name", Text, Rare, "The user name for basic authentication.", "", false,
       "user"},
      {"password", "Password", Text, Rare, "The password for basic authentication.", "", true},
      {"signingSecret", "Signing secret", Text, Rare,
       "Signs the request by the Standard Webhooks specification: whsec_ and a key in Base64.", "",
       true, "secret webhookSecret signingKey"},
      {"runHeaders", "Send run headers", Boolean, Rare,
       "Send the Dkron-* headers that identify the run.", "true"},
      {"timeout", "Timeout", Integer, Rare,
       "The time limit, in seconds or with a unit such as 10m. 0 means no limit.", "30"},
      file_setting(
          "tlsRootCAsFile", "CA file",
          "A PEM file with the CA certificates used to verify the server. The default is the "
          "system's."),
      file_setting("tlsCertificateFile", "Client certificate file",
                   "A PEM file with a client certificate."),
      file_setting("tlsCertificateKeyFile", "Client key file",
                   "A PEM file with the client certificate's unencrypted key."),
      {"tlsNoVerifyPeer", "Skip TLS verification", Boolean, Rare,
       "Do not verify the server's certificate.", "false", false, "insecure tlsSkipVerify"},
      {"debug", "Debug", Text, Rare,
       "Any value adds these settings to the output, with credentials masked."},
  };
}

Result<void> check_http_plan(const Config& config) {
  const std::string url = ascii_lower(find_value(config, "url"));
  if (!url.empty() && !url.starts_with("http://") && !url.starts_with("https://"))
    return invalid("url must start with http:// or https://");
  const auto plan = plan_http(config);
  return plan ? Result<void>() : fail(plan.error());
}

Result<void> check_http_inputs(const model::RunInputs& inputs) {
  if (inputs.env.empty() && inputs.args.empty()) return {};
  return invalid("the http executor accepts only a payload, not env or args");
}

}  // namespace

void simplify_http_settings(Config* config) {
  simplify_codes(config, "expectCode");
  const std::string_view timeout = find_value(*config, "timeout");
  if (const auto limit = parse_request_timeout(timeout); limit && !timeout.empty())
    (*config)["timeout"] = std::to_string(std::chrono::ceil<seconds>(*limit).count());
  const std::string_view headers = find_value(*config, "headers");
  const auto lines = parse_header_lines(headers);
  if (!lines || !go::trim_space(headers).starts_with('{')) return;
  (*config)["headers"] = boost::json::serialize(boost::json::array(lines->begin(), lines->end()));
}

Descriptor http_descriptor(net::Loop& loop) {
  return {
      .name = "http",
      .make =
          [&loop] {
            // The queue is longer than the leader lets scheduled runs wait for one node.
            constexpr std::size_t kQueueLimit = 8'192;
            return make_http_executor(loop,
                                      net::make_fetcher(net::Fetcher::kOpenLimit, kQueueLimit));
          },
      .settings = http_settings(),
      .capabilities = {.returns_output = true},
      .secret_examples = {{"body", "{}"},
                          {"bodyBase64", "AAAA"},
                          {"expectBody", "ok"},
                          {"headers", "[]"},
                          {"method", "POST"},
                          {"password", "secret"},
                          {"signingSecret", "whsec_" + std::string(32, 'A')},
                          {"url", "https://example.com/"},
                          {"username", "user"}},
      .simplify = simplify_http_settings,
      // Even a short regular expression can compile to a large program.
      .has_linear_checks = [](const Config& config) { return !config.contains("expectBody"); },
      .validate = validate_http,
      .check_plan = check_http_plan,
      .dropped = find_dropped_in_http,
      .warnings = http_warnings,
      .check_inputs = check_http_inputs,
  };
}

}  // namespace dkron::executor
