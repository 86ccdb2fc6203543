// Strict reading of the small JSON bodies of requests that move or recover a cluster.
#pragma once

#include <algorithm>
#include <boost/json.hpp>
#include <initializer_list>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "lib/base/try.h"
#include "roles/api/handlers.h"

namespace dkron::api {

// An empty body is an empty object. A misspelled field must not turn into a default.
inline Result<boost::json::object> read_fields(const Exchange& exchange,
                                               std::initializer_list<std::string_view> known) {
  const std::string& body = exchange.request().body;
  boost::system::error_code error;
  boost::json::value value = body.empty() ? boost::json::object() : boost::json::parse(body, error);
  if (error || !value.is_object()) return invalid("the body must be a JSON object");
  for (const auto& field : value.get_object()) {
    if (!std::ranges::contains(known, std::string_view(field.key())))
      return invalid("unknown field \"" + std::string(field.key()) + "\"");
  }
  return std::move(value.get_object());
}

inline Result<std::string> read_text_field(const boost::json::object& fields,
                                           std::string_view name) {
  const boost::json::value* value = fields.if_contains(name);
  if (value == nullptr) return std::string();
  if (!value->is_string() || value->get_string().empty())
    return invalid(std::string(name) + " must be a string that is not empty");
  return std::string(value->get_string());
}

inline Result<std::optional<bool>> read_bool_field(const boost::json::object& fields,
                                                   std::string_view name) {
  const boost::json::value* value = fields.if_contains(name);
  if (value == nullptr) return std::nullopt;
  if (!value->is_bool()) return invalid(std::string(name) + " must be true or false");
  return std::optional(value->get_bool());
}

inline Result<void> check_no_parameters(const Exchange& exchange) {
  for (const net::QueryParameter& parameter : exchange.request().query) {
    if (parameter.name != "by" && parameter.name != "pretty")
      return invalid("unknown parameter \"" + parameter.name + "\"; use the fields of the body");
  }
  return {};
}

}  // namespace dkron::api
