// Reads the small JSON objects that access control routes take. Pure functions.
#pragma once

#include <initializer_list>
#include <map>
#include <string>
#include <string_view>

#include "lib/codec/json.h"
#include "lib/net/http/http.h"

namespace dkron::api {

// The fields by their names in lower case, without those that are null. An empty body has none. A
// field that is not `known` is an error. The values refer to `body`.
using JsonFields = std::map<std::string, codec::JsonValue>;
Result<JsonFields> read_json_fields(std::string_view body,
                                    std::initializer_list<std::string_view> known);

// The same, but parameters in the query are an error, because a misplaced field would be ignored.
Result<JsonFields> read_body_fields(const net::Request& request,
                                    std::initializer_list<std::string_view> known);

// False if the field is absent.
Result<bool> bool_field(const JsonFields& fields, const std::string& name);
// Empty if the field is absent.
Result<std::string> string_field(const JsonFields& fields, const std::string& name);

}  // namespace dkron::api
