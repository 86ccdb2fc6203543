// The description of the API for programs (openapi.json, embedded by openapi_file.S).
#include <algorithm>
#include <map>

#include "lib/base/text/ascii.h"
#include "lib/base/text/go_text.h"
#include "lib/base/text/lists.h"
#include "lib/codec/json.h"
#include "roles/api/dry_run_rule.h"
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

// The rules of one route that is not a GET.
struct WriteRules {
  BodyRule body;
  DryRunRule dry_run;
};

WriteRules read_write_rules(const codec::JsonValue& operation,
                            const codec::JsonValue& shared_parameters) {
  using enum DryRunRule::Place;
  using enum DryRunRule::Options;
  WriteRules rules{read_body_rule(operation, shared_parameters), {}};
  const auto types = described_field(described_field(operation, "requestBody"), "content");
  for (const auto [type, content] : types) {
    if (type.text() != "application/json") rules.dry_run.options = InJsonObject;
    const auto fields = described_field(described_field(content, "schema"), "properties");
    if (described_field(fields, "dry_run").raw() != "{}") rules.dry_run.place = Body;
  }
  if (std::ranges::count(rules.body.switches, "dry_run") > 0) rules.dry_run.place = Query;
  if (described_field(operation, "x-changes-nothing").raw() == "true") rules.dry_run.place = Always;
  const bool takes_json = described_field(types, "application/json").raw() != "{}";
  if (rules.body.is_read && (!takes_json || rules.dry_run.place == Always))
    rules.dry_run.options = InNoBody;
  return rules;
}

std::map<std::string, WriteRules> read_all_write_rules() {
  const codec::JsonValue document(
      go::trim_space(std::string_view(dkron_openapi_json, dkron_openapi_json_end)));
  const auto parameters = described_field(described_field(document, "components"), "parameters");
  std::map<std::string, WriteRules> rules;
  for (const auto [path, operations] : described_field(document, "paths")) {
    for (const auto [method, operation] : operations) {
      if (operation.is(codec::ValueKind::Map) && method.text() != "get")
        rules[operation_key(method.text(), path.text())] = read_write_rules(operation, parameters);
    }
  }
  return rules;
}

WriteRules find_write_rules(net::Method method, std::string_view pattern) {
  static const std::map<std::string, WriteRules> kRules = read_all_write_rules();
  const auto found = kRules.find(operation_key(net::to_string(method), pattern));
  return found == kRules.end() ? WriteRules() : found->second;
}

}  // namespace

BodyRule find_body_rule(net::Method method, std::string_view pattern) {
  return find_write_rules(method, pattern).body;
}

DryRunRule find_dry_run_rule(net::Method method, std::string_view pattern) {
  return find_write_rules(method, pattern).dry_run;
}

void add_openapi_route(Router& router) {
  router.add(net::Method::Get, "/v1/openapi.json", auth::kAuthenticated, [](const ExchangePtr&) {
    return Response::json(200, std::string(dkron_openapi_json, dkron_openapi_json_end));
  });
}

}  // namespace dkron::api
