// Reads and writes the length-delimited fields of protobuf messages without a schema. Reading
// allocates nothing, whatever the message holds. Pure functions, thread-safe.
#pragma once

#include <functional>
#include <string>
#include <string_view>

namespace dkron::executor {

// Skips fields of other wire types. False if the message is malformed or has a group, or as soon as
// `visit` returns false.
bool visit_wire_fields(std::string_view message,
                       const std::function<bool(int number, std::string_view value)>& visit);

// A message with one field.
std::string make_wire_field(int number, const std::string& value);

}  // namespace dkron::executor
