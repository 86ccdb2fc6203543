#include "coordination/rpc/otel_environment.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <sstream>

#include "lib/base/text/ascii.h"
#include "lib/base/text/go_text.h"
#include "lib/base/text/saved_text.h"
#include "lib/net/http/http.h"

namespace dkron::rpc {
namespace {

constexpr std::int64_t kOtelTimeoutLimitMs = 3'600'000;

struct OtelVariable {
  std::string name;
  std::string value;
};

// Returns why a name and value cannot be used, or null.
using PairCheck = const char* (*)(const std::string& name, const std::string& value);

const char* check_otel_header(const std::string& given_name, const std::string& value) {
  constexpr std::array<std::string_view, 7> kReserved = {
      "connection", "content-length",    "content-type", "host",
      "te",         "transfer-encoding", "user-agent"};
  const std::string name = ascii_lower(given_name);
  if (name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-_.") != name.npos)
    return "its name may contain only letters, digits, '-', '_' and '.'";
  if (name.starts_with("grpc-") || std::ranges::contains(kReserved, name))
    return "gRPC sets this header itself";
  const bool is_printable = std::ranges::all_of(value, [](char c) { return c >= ' ' && c <= '~'; });
  return is_printable || name.ends_with("-bin") ? nullptr : "its value must be printable ASCII";
}

const char* check_otel_attribute(const std::string& name, const std::string& value) {
  return find_invalid_utf8(name) || find_invalid_utf8(value) ? "it is not UTF-8" : nullptr;
}

// "name=value,name=value", with percent-encoded values.
std::vector<std::pair<std::string, std::string>> read_otel_pairs(
    const OtelVariable& variable, PairCheck check, std::vector<std::string>* warnings) {
  std::vector<std::pair<std::string, std::string>> pairs;
  std::istringstream list(variable.value);
  int number = 0;
  for (std::string item; std::getline(list, item, ',');) {
    ++number;
    if (go::trim_space(item).empty()) continue;
    const std::size_t equals = item.find('=');
    const std::string name(go::trim_space(item.substr(0, equals)));
    std::string value;
    const char* fault = nullptr;
    if (equals == item.npos || name.empty()) {
      fault = "it must be name=value";
    } else if (!net::decode_segment(item.substr(equals + 1), &value)) {
      fault = "a percent sign in its value must be written as %25";
    } else {
      value = std::string(go::trim_space(value));
      fault = check(name, value);
    }
    if (fault == nullptr) {
      pairs.emplace_back(name, std::move(value));
    } else {
      warnings->push_back(fmt::format("entry {} of {}: {}", number, variable.name, fault));
    }
  }
  return pairs;
}

// The value in lower case if it is one of `allowed`, otherwise "".
std::string read_otel_choice(const OtelVariable& variable,
                             std::initializer_list<std::string_view> allowed,
                             std::vector<std::string>* warnings) {
  std::string value = ascii_lower(variable.value);
  if (value.empty() || std::ranges::contains(allowed, value)) return value;
  std::string choices;
  for (const std::string_view one : allowed)
    choices.append(choices.empty() ? "" : " or ").append(one);
  warnings->push_back(
      fmt::format("{} must be {}, not {}", variable.name, choices, go::quote(variable.value)));
  return "";
}

void read_otel_timeout(const OtelVariable& variable, OtelEnvironment* result) {
  if (variable.value.empty()) return;
  const auto count = go::parse_int(variable.value);
  if (count && *count > 0 && *count <= kOtelTimeoutLimitMs) {
    result->timeout = milliseconds(*count);
    return;
  }
  result->warnings.push_back(fmt::format("{} must be 1 to {} milliseconds, not {}", variable.name,
                                         kOtelTimeoutLimitMs, go::quote(variable.value)));
}

}  // namespace

OtelEnvironment read_otel_environment(const std::function<std::string(const std::string&)>& get) {
  const auto general = [&get](const std::string& name) {
    return OtelVariable{name, std::string(go::trim_space(get(name)))};
  };
  const auto exporter = [&general](const std::string& suffix) {
    const OtelVariable own = general("OTEL_EXPORTER_OTLP_TRACES_" + suffix);
    return own.value.empty() ? general("OTEL_EXPORTER_OTLP_" + suffix) : own;
  };
  OtelEnvironment result;
  std::vector<std::string>* warnings = &result.warnings;
  result.headers = read_otel_pairs(exporter("HEADERS"), &check_otel_header, warnings);
  for (auto& header : result.headers) header.first = ascii_lower(header.first);
  for (const auto& [name, value] :
       read_otel_pairs(general("OTEL_RESOURCE_ATTRIBUTES"), &check_otel_attribute, warnings))
    result.resource[name] = value;
  if (const OtelVariable service = general("OTEL_SERVICE_NAME"); !service.value.empty())
    result.resource["service.name"] = escape_control_characters(service.value);
  read_otel_timeout(exporter("TIMEOUT"), &result);
  result.is_insecure =
      read_otel_choice(exporter("INSECURE"), {"true", "false"}, warnings) == "true";
  result.uses_gzip =
      read_otel_choice(exporter("COMPRESSION"), {"gzip", "none"}, warnings) == "gzip";
  read_otel_choice(exporter("PROTOCOL"), {"grpc"}, warnings);
  read_otel_choice(general("OTEL_TRACES_SAMPLER"), {"always_on", "parentbased_always_on"},
                   warnings);
  result.ca_file = exporter("CERTIFICATE").value;
  const OtelVariable certificate = exporter("CLIENT_CERTIFICATE");
  const OtelVariable key = exporter("CLIENT_KEY");
  if (certificate.value.empty() == key.value.empty()) {
    result.certificate_file = certificate.value;
    result.key_file = key.value;
  } else {
    warnings->push_back(certificate.name + " and " + key.name + " must be set together");
  }
  return result;
}

}  // namespace dkron::rpc
