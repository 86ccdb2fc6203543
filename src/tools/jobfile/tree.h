// Writes a document tree as JSON or YAML that people can read and edit.
//
// Reading the text gives the same tree again. Characters that a terminal would act on are escaped.
// Pure functions, thread-safe.
#pragma once

#include <string>
#include <string_view>

#include "lib/codec/document.h"
#include "lib/codec/json.h"

namespace dkron::jobfile {

// Null if `map` is null or lacks the key, or if the value is null.
const codec::Node* find_field(const codec::Node* map, std::string_view key);
// Empty unless the field is a scalar.
std::string field_text(const codec::Node* map, std::string_view key);

codec::Node make_text(std::string key, std::string text);

std::string to_compact_json(const codec::Node& node);
// Both end with a line break. The root of YAML must be a map.
std::string to_indented_json(const codec::Node& node);
std::string to_yaml(const codec::Node& map);
// For a JSON map or list of any size.
Result<std::string> json_to_yaml(std::string_view json);

codec::Node tree_of_json(const codec::JsonValue& value, std::string key = "");

}  // namespace dkron::jobfile
