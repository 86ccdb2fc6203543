// The settings and checks of the http executor.
#include "executor/builtin.h"
#include "executor/http/http_config.h"

namespace dkron::executor {
namespace {

std::vector<Setting> http_settings() {
  using Type = Setting::Type;
  return {
      {"method", Type::Text, "The HTTP method. Required."},
      {"url", Type::Text, "The URL to request. Required."},
      {"headers", Type::Text, R"(Request headers, as a JSON array: ["Accept: text/plain"].)"},
      {"body", Type::MultilineText, "The request body."},
      {"bodyBase64", Type::Text, "The request body, encoded in base64."},
      {"username", Type::Text, "The user name for basic authentication."},
      {"password", Type::Text, "The password for basic authentication.", "", true},
      {"timeout", Type::Integer, "The time limit of the request, in seconds.", "30"},
      {"expectCode", Type::Text,
       "The status codes that count as success, such as 200,204. By default, all do."},
      {"expectBody", Type::Text, "A regular expression (RE2) that the response must contain."},
      {"tlsRootCAsFile", Type::Text, "A PEM file of CA certificates used to verify the server."},
      {"tlsCertificateFile", Type::Text, "A PEM file with the client certificate."},
      {"tlsCertificateKeyFile", Type::Text, "A PEM file with the client certificate's key."},
      {"tlsNoVerifyPeer", Type::Boolean, "Do not verify the server's certificate.", "false"},
      {"debug", Type::Text, "When not empty, the output starts with these settings."},
  };
}

Result<void> check_http_plan(const Config& config) {
  const auto plan = plan_http(config);
  return plan ? Result<void>() : fail(plan.error());
}

Result<void> check_http_inputs(const model::RunInputs& inputs) {
  if (inputs.env.empty() && inputs.args.empty()) return {};
  return invalid("the http executor takes a payload only");
}

}  // namespace

Descriptor http_descriptor(net::Loop& loop) {
  return {
      .name = "http",
      .make = [&loop] { return make_http_executor(loop, net::make_fetcher()); },
      .settings = http_settings(),
      .validate = validate_http,
      .check_plan = check_http_plan,
      .check_inputs = check_http_inputs,
  };
}

}  // namespace dkron::executor
