#include "extensions/executor/grpc/grpc_plan.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <boost/json.hpp>
#include <cctype>
#include <limits>

#include "extensions/executor/broker_settings.h"
#include "extensions/executor/broker_url.h"
#include "extensions/executor/config_text.h"
#include "extensions/executor/http/http_config.h"
#include "lib/base/text/ascii.h"
#include "lib/base/text/base64.h"
#include "lib/base/text/go_text.h"
#include "lib/base/try.h"
#include "lib/process/masker.h"

namespace dkron::executor {
namespace {

constexpr std::uint16_t kGrpcTlsPort = 443;
constexpr std::size_t kGrpcRequestLimit = 10'000;
constexpr auto kGrpcCodeNames = std::to_array<std::string_view>(
    {"OK", "Canceled", "Unknown", "InvalidArgument", "DeadlineExceeded", "NotFound",
     "AlreadyExists", "PermissionDenied", "ResourceExhausted", "FailedPrecondition", "Aborted",
     "OutOfRange", "Unimplemented", "Internal", "Unavailable", "DataLoss", "Unauthenticated"});
// They control the transport, and Dkron 4 drops most of them too, so they are not an error. The
// library reads some as its own data structures, which a job must not be able to fill.
constexpr std::string_view kGrpcReservedHeaders =
    "connection content-type te user-agent endpoint-load-metrics-bin grpc-accept-encoding "
    "grpc-encoding grpc-internal-encoding-request grpc-message grpc-message-type "
    "grpc-previous-rpc-attempts grpc-retry-pushback-ms grpc-server-stats-bin grpc-status "
    "grpc-timeout grpclb_client_stats lb-cost-bin lb-token";

bool is_grpc_name(std::string_view text, std::string_view symbols) {
  return !text.empty() && std::ranges::all_of(text, [symbols](char c) {
    return std::isalnum(static_cast<unsigned char>(c)) != 0 || symbols.find(c) != symbols.npos;
  });
}

Result<void> read_grpc_url(const Config& config, GrpcPlan* plan) {
  const std::string_view text = go::trim_space(find_value(config, "url"));
  if (text.empty()) return invalid("url is empty");
  DK_ASSIGN(auto url, parse_broker_url(text));
  if (!url.scheme.empty() && url.scheme != "grpc" && url.scheme != "grpcs")
    return invalid("url: use grpc://, grpcs:// or no scheme");
  if (url.user) return invalid("url: put credentials in headers, not in the URL");
  const std::string& path = url.path;
  if (path.empty()) return invalid("we require at least a url and a path to do a proto request");
  const std::size_t end = path.rfind(path.find('/') == path.npos ? '.' : '/');
  plan->service = path.substr(0, end);
  if (end != path.npos) plan->method = path.substr(end + 1);
  if (!is_grpc_name(plan->service, "_.") || !is_grpc_name(plan->method, "_") ||
      text.find_first_of("?#") != text.npos) {
    return invalid("url: use the form host:port/package.Service/Method");
  }
  plan->server.uses_tls = url.scheme == "grpcs" || read_flag(config, "tlsEnable");
  if (url.port == 0 && !plan->server.uses_tls) return invalid("url: the port is missing");
  if (url.port == 0) url.port = kGrpcTlsPort;
  plan->server.address = url.address();
  return {};
}

Result<void> read_grpc_tls(const Config& config, GrpcServer* server) {
  server->skips_verification = read_flag(config, "tlsNoVerifyPeer");
  server->ca_file = find_value(config, "tlsRootCAsFile");
  server->certificate_file = find_value(config, "tlsCertificateFile");
  server->key_file = find_value(config, "tlsCertificateKeyFile");
  if (!server->uses_tls && (server->skips_verification || !server->ca_file.empty() ||
                            !server->certificate_file.empty())) {
    return invalid("the job has TLS settings but TLS is off; use grpcs:// or set tlsEnable");
  }
  return check_pair(config, "tlsCertificateFile", "tlsCertificateKeyFile");
}

// Accepts NotFound, NOT_FOUND and 5.
std::optional<int> parse_grpc_code(std::string_view text) {
  if (const auto number = go::parse_int(text)) {
    if (*number < 0 || *number > std::numeric_limits<int>::max()) return std::nullopt;
    return static_cast<int>(*number);
  }
  std::string name = ascii_lower(text);
  std::erase(name, '_');
  if (name == "cancelled") name = "canceled";
  const auto* const found = std::ranges::find(
      kGrpcCodeNames, name, [](std::string_view one) { return ascii_lower(one); });
  if (found == kGrpcCodeNames.end()) return std::nullopt;
  return static_cast<int>(found - kGrpcCodeNames.begin());
}

Result<void> read_grpc_expectations(const Config& config, GrpcPlan* plan) {
  for (const std::string& item : split_codes(find_value(config, "expectCode"))) {
    const auto code = parse_grpc_code(item);
    if (!code) return invalid("Invalid expectCode: use numbers or names, such as 0,NotFound");
    plan->expected_codes.push_back(*code);
  }
  if (plan->expected_codes.empty()) plan->expected_codes.push_back(0);
  plan->expected_body = find_value(config, "expectBody");
  return validate_http({{"expectBody", plan->expected_body}});
}

void hide_grpc_text(std::string_view text, GrpcPlan* plan) {
  if (text.size() >= process::kShortestMaskedLineBytes) plan->hidden.emplace_back(text);
}

// Like Dkron 4, this accepts both alphabets, with or without padding.
Result<std::string> decode_grpc_binary(std::string_view text) {
  std::string standard(text);
  std::ranges::replace(standard, '-', '+');
  std::ranges::replace(standard, '_', '/');
  return decode_base64(standard.append((4 - standard.size() % 4) % 4, '='));
}

std::string grpc_header_name(std::string_view line) {
  return ascii_lower(go::trim_space(line.substr(0, line.find(':'))));
}

bool is_reserved_by_grpc(std::string_view name) {
  return std::ranges::contains(go::fields(kGrpcReservedHeaders), name);
}

// The library aborts the process on metadata that is not valid, so these checks must stay strict.
Result<void> add_grpc_header(std::string_view line, bool is_secret, GrpcPlan* plan) {
  std::string name = grpc_header_name(line);
  const std::size_t colon = line.find(':');
  const std::string_view value = colon == line.npos ? "" : go::trim_space(line.substr(colon + 1));
  if (!is_grpc_name(name, "_.-") ||
      std::ranges::any_of(value, [](unsigned char c) { return c < ' ' || c > '~'; })) {
    return invalid(
        "Parsing headers failed: use letters, digits, -, _ and . in names, and printable ASCII in "
        "values");
  }
  // The library would check its decoded value as if it were text.
  if (name == "-bin") return invalid("Parsing headers failed: put a name in front of -bin");
  auto bytes = name.ends_with("-bin") ? decode_grpc_binary(value) : std::string(value);
  if (!bytes) return invalid("Parsing headers failed: the value of a -bin name must be Base64");
  if (is_secret) {
    hide_grpc_text(*bytes, plan);
    hide_grpc_text(value.substr(value.rfind(' ') + 1), plan);  // Without a scheme such as "Bearer".
  }
  if (!is_reserved_by_grpc(name)) plan->metadata.emplace_back(std::move(name), std::move(*bytes));
  return {};
}

Result<void> read_grpc_headers(const RunContext& context, GrpcPlan* plan) {
  const std::string_view text = find_value(context.config, "headers");
  const auto lines = parse_header_lines(text.empty() || text == "null" ? "[]" : text);
  if (!lines) return invalid(R"(Parsing headers failed: use JSON such as ["name: value"])");
  if (lines->size() > kBrokerFieldLimit || text.size() > kGrpcMetadataLimitBytes) {
    return invalid(fmt::format("headers: use at most {} headers and {} bytes", kBrokerFieldLimit,
                               kGrpcMetadataLimitBytes));
  }
  for (const std::string& line : *lines) {
    if (line.empty()) continue;
    DK_TRY(add_grpc_header(line, context.secrets.config.contains("headers"), plan));
  }
  if (!std::ranges::contains(plan->metadata, kGrpcIdempotencyKey, &GrpcMetadata::value_type::first))
    plan->metadata.emplace_back(kGrpcIdempotencyKey, deduplication_key(context));
  return {};
}

void hide_grpc_strings(const boost::json::value& value, GrpcPlan* plan) {
  if (const auto* text = value.if_string()) {
    hide_grpc_text(*text, plan);
  } else if (const auto* items = value.if_array()) {
    for (const auto& item : *items) hide_grpc_strings(item, plan);
  } else if (const auto* fields = value.if_object()) {
    for (const auto& field : *fields) hide_grpc_strings(field.value(), plan);
  }
}

Result<void> read_grpc_body(const RunContext& context, GrpcPlan* plan) {
  const std::string body = message_body(context, find_value(context.config, "body"));
  plan->has_secret_body = context.secrets.config.contains("body");
  boost::json::parse_options options;
  options.max_depth = kGrpcDepthLimit;
  boost::json::parser parser({}, options);
  for (std::string_view rest = go::trim_space(body); !rest.empty(); parser.reset()) {
    if (plan->requests.size() == kGrpcRequestLimit)
      return invalid(fmt::format("body: send at most {} messages", kGrpcRequestLimit));
    boost::system::error_code error;
    const std::size_t size = parser.write_some(rest, error);
    if (error) {
      return invalid(fmt::format("{}error getting request data: message {} is not valid JSON: {}",
                                 plan->error_prefix(), plan->requests.size() + 1, error.message()));
    }
    if (plan->has_secret_body) hide_grpc_strings(parser.release(), plan);
    plan->requests.emplace_back(rest.substr(0, size));
    rest.remove_prefix(size);
  }
  return {};
}

}  // namespace

Result<GrpcPlan> plan_grpc(const RunContext& context) {
  const Config& config = context.config;
  GrpcPlan plan;
  plan.protoset = find_value(config, "protoset");
  Result<void> read = read_grpc_url(config, &plan);
  // The range is checked for all blocking executors alike; this is Dkron 4's text.
  if (read && !parse_request_timeout(go::trim_space(find_value(config, "timeout"))))
    read = invalid("Invalid timeout: use a number of seconds, or a duration such as 1m30s");
  if (read) read = read_grpc_tls(config, &plan.server);
  if (read) read = read_grpc_expectations(config, &plan);
  if (read) read = read_grpc_headers(context, &plan);
  if (read) read = read_grpc_body(context, &plan);
  if (!read) return fail(std::move(read.error()));
  return plan;
}

std::vector<std::string> grpc_warnings(const Config& config) {
  std::vector<std::string> warnings;
  const auto lines = parse_header_lines(find_value(config, "headers"));
  for (const std::string& line : lines.value_or(std::vector<std::string>())) {
    const std::string name = grpc_header_name(line);
    if (is_reserved_by_grpc(name))
      warnings.push_back(fmt::format("headers: {} is reserved by gRPC and is not sent", name));
  }
  return warnings;
}

void simplify_grpc_settings(Config* config) {
  simplify_http_settings(config);
  if (const auto code = parse_grpc_code(find_value(*config, "expectCode")))
    (*config)["expectCode"] = std::to_string(*code);
}

std::string grpc_code_name(int code) {
  const auto index = static_cast<std::size_t>(code);
  if (index < kGrpcCodeNames.size()) return std::string(kGrpcCodeNames[index]);
  return fmt::format("Code({})", code);
}

}  // namespace dkron::executor
