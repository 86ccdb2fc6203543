// The description of the API for programs (openapi.json, embedded by openapi_file.S).
#include <algorithm>
#include <map>

#include "lib/base/text/ascii.h"
#include "lib/base/text/go_text.h"
#include "lib/base/text/lists.h"
#include "lib/codec/json.h"
#include "roles/api/request_body.h"
#include "roles/api/routes.h"

extern "C" {
extern const char dkron_openapi_json[], dkron_openapi_json_end[];
}

namespace dkron::api {
namespace {

// An empty object if there is no such field.
codec::JsonValue described_field(const codec::JsonValue& object, std::string_view name) {
  for (const auto [key, value] : object) {
    if (key.text() == name) return value;
  }
  return codec::JsonValue("{}");
}

// "POST" and "/v1/jobs/:job" or "/v1/jobs/{job}" give "post /v1/jobs/*/".
std::string operation_key(std::string_view method, std::string_view path) {
  std::string key = ascii_lower(method) + " ";
  for (const std::string_view segment : split_at(path, '/'))
    key.append(segment.starts_with(':') || segment.starts_with('{') ? "*" : segment) += '/';
  return key;
}

BodyRule read_body_rule(const codec::JsonValue& operation,
                        const codec::JsonValue& shared_parameters) {
  if (described_field(operation, "requestBody").raw() != "{}") return {.is_read = true};
  BodyRule rule;
  for (const codec::JsonEntry field : described_field(operation, "x-refused-fields"))
    rule.refused.push_back(field.value.text());
  for (const codec::JsonEntry entry : described_field(operation, "parameters")) {
    codec::JsonValue parameter = entry.value;
    if (const std::string link = described_field(parameter, "$ref").text(); link != "{}")
      parameter = described_field(shared_parameters, link.substr(link.rfind('/') + 1));
    const std::string name = described_field(parameter, "name").text();
    // The caller's name does not change what a request does.
    if (described_field(parameter, "in").text() != "query" || name == "by" ||
        std::ranges::count(rule.refused, name) > 0)
      continue;
    const std::string_view schema = described_field(parameter, "schema").raw();
    const bool is_switch =
        schema.find("\"boolean\"") != schema.npos || schema.find("\"true\"") != schema.npos;
    (is_switch ? rule.switches : rule.refused).push_back(name);
  }
  for (const codec::JsonEntry field : described_field(operation, "x-ignored-fields"))
    std::erase(rule.switches, field.value.text());
  return rule;
}

std::map<std::string, BodyRule> read_body_rules() {
  const codec::JsonValue document(
      go::trim_space(std::string_view(dkron_openapi_json, dkron_openapi_json_end)));
  const auto parameters = described_field(described_field(document, "components"), "parameters");
  std::map<std::string, BodyRule> rules;
  for (const auto [path, operations] : described_field(document, "paths")) {
    for (const auto [method, operation] : operations) {
      if (operation.is(codec::ValueKind::Map) && method.text() != "get")
        rules[operation_key(method.text(), path.text())] = read_body_rule(operation, parameters);
    }
  }
  return rules;
}

}  // namespace

BodyRule find_body_rule(net::Method method, std::string_view pattern) {
  static const std::map<std::string, BodyRule> kRules = read_body_rules();
  const auto found = kRules.find(operation_key(net::to_string(method), pattern));
  return found == kRules.end() ? BodyRule() : found->second;
}

void add_openapi_route(Router& router) {
  router.add(net::Method::Get, "/v1/openapi.json", auth::kAuthenticated,
             [](const ExchangePtr& exchange) {
               exchange->json(200, std::string(dkron_openapi_json, dkron_openapi_json_end));
             });
}

}  // namespace dkron::api
