// Reading JSON that a server sent: whatever is missing or of another type is nothing.
//
// Free functions, thread-safe; any bytes are safe. What they return lives as long as the document.
#pragma once

#include <boost/json/value.hpp>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace dkron::codec {

// Nothing for a text that is no JSON object, or one with more than 64 levels.
std::optional<boost::json::object> parse_object(std::string_view text);

// Null for what is not there.
const boost::json::object* find_object(const boost::json::object* object, std::string_view key);
const boost::json::array* find_array(const boost::json::object* object, std::string_view key);
// "" for what is not there, or is no text.
std::string_view find_text(const boost::json::object* object, std::string_view key);
std::string string_of(const boost::json::object& object, std::string_view key);
// Nullopt unless it is a whole number that is not negative.
std::optional<std::uint64_t> find_count(const boost::json::object& object, std::string_view key);
std::optional<double> find_number(const boost::json::object* object, std::string_view key);
// The first object in the list `key` whose text field `field` has this value.
const boost::json::object* find_item(const boost::json::object* object, std::string_view key,
                                     std::string_view field, std::string_view value);
// A list of objects with the fields "name" and "value", as NAME=value entries.
std::vector<std::string> read_variables(const boost::json::object* object, std::string_view key);

}  // namespace dkron::codec
