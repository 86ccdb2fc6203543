#include "extensions/executor/pubsub/pubsub_endpoint.h"

#include <fmt/format.h>
#include <re2/re2.h>

namespace dkron::executor {
namespace {

constexpr const char* kPubSubOrigin = "https://pubsub.googleapis.com";
constexpr const char* kPubSubEmulatorVariable = "PUBSUB_EMULATOR_HOST";

// Google's client libraries take host:port, and gcloud takes a URL. Empty text stays empty.
Result<std::string> read_pubsub_origin(std::string_view name, std::string_view text,
                                       std::string_view default_scheme) {
  if (text.empty()) return std::string();
  const bool has_scheme = text.contains("://");
  const auto url = cloud::split_api_url(has_scheme ? std::string(text)
                                                   : fmt::format("{}://{}", default_scheme, text));
  if (url && url->path == "/") return url->origin;
  return invalid(
      fmt::format("{}: use host:port, or an http or https URL without a user or a path", name));
}

// The narrow alphabet leaves nothing that libcurl could read as another host.
bool is_google_origin(const std::string& origin) {
  static const re2::RE2 google(R"(https://([a-z0-9-]+\.)+googleapis\.com)");
  return re2::RE2::FullMatch(origin, google);
}

}  // namespace

Result<PubSubEndpoint> choose_pubsub_endpoint(std::string_view job_endpoint,
                                              const cloud::Environment& environment) {
  using enum PubSubEndpoint::Kind;
  const auto of_job = read_pubsub_origin("endpoint", job_endpoint, "https");
  if (!of_job) return fail(of_job.error());
  const auto emulator =
      read_pubsub_origin(kPubSubEmulatorVariable, environment(kPubSubEmulatorVariable), "http");
  if (!emulator) return fail(emulator.error());
  if (!emulator->empty()) return PubSubEndpoint{*emulator, Emulator};
  const auto of_node =
      read_pubsub_origin(kPubSubEndpointVariable, environment(kPubSubEndpointVariable), "https");
  if (!of_node) return fail(of_node.error());
  if (of_job->empty()) return PubSubEndpoint{of_node->empty() ? kPubSubOrigin : *of_node, Trusted};
  const bool is_trusted = *of_job == *of_node || is_google_origin(*of_job);
  return PubSubEndpoint{*of_job, is_trusted ? Trusted : JobOnly};
}

std::string explain_untrusted_pubsub_endpoint() {
  return fmt::format(
      "endpoint gets no credentials unless it is an https host under googleapis.com, or the node "
      "has it in {}",
      kPubSubEndpointVariable);
}

}  // namespace dkron::executor
