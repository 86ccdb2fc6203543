#include "roles/api/json_fields.h"

#include <algorithm>

#include "lib/base/text/ascii.h"
#include "lib/base/text/go_text.h"
#include "lib/base/text/lists.h"

namespace dkron::api {

Result<JsonFields> read_json_fields(std::string_view body,
                                    std::initializer_list<std::string_view> known) {
  constexpr std::size_t kDepthLimit = 16;
  constexpr std::size_t kQuotedNameLimitBytes = 32;
  std::size_t offset = 0;
  const auto object = codec::read_json_value(body, &offset, kDepthLimit);
  if (!object) return invalid("the body is not valid JSON: " + object.error().message);
  JsonFields fields;
  if (!*object) return fields;
  if (!(*object)->is(codec::ValueKind::Map) || offset < body.size())
    return invalid("the body must be one JSON object");
  for (const auto [key, value] : **object) {
    const std::string name = ascii_lower(key.text());
    if (!std::ranges::contains(known, name)) {
      const std::string list = joined(known);
      return invalid("unknown field " + go::quote(key.text().substr(0, kQuotedNameLimitBytes)) +
                     "; the fields are " + list);
    }
    if (!value.is(codec::ValueKind::Null) && !fields.emplace(name, value).second)
      return invalid("the field " + go::quote(name) + " appears twice");
  }
  return fields;
}

Result<JsonFields> read_body_fields(const net::Request& request,
                                    std::initializer_list<std::string_view> known) {
  for (const net::QueryParameter& parameter : request.query) {
    if (parameter.name != "by" && parameter.name != "pretty")
      return invalid("unknown parameter " + go::quote(parameter.name) + "; use the JSON body");
  }
  return read_json_fields(request.body, known);
}

Result<bool> bool_field(const JsonFields& fields, const std::string& name) {
  const auto found = fields.find(name);
  if (found == fields.end()) return false;
  if (!found->second.is(codec::ValueKind::Boolean)) return invalid(name + " must be true or false");
  return found->second.raw() == "true";
}

Result<std::string> string_field(const JsonFields& fields, const std::string& name) {
  const auto found = fields.find(name);
  if (found == fields.end()) return std::string();
  if (!found->second.is(codec::ValueKind::String)) return invalid(name + " must be a string");
  return found->second.text();
}

}  // namespace dkron::api
