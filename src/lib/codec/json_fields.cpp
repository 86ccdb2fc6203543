#include "lib/codec/json_fields.h"

#include <boost/json.hpp>
#include <utility>

namespace dkron::codec {
namespace {

namespace json = boost::json;

constexpr std::size_t kDepthLimit = 64;

const json::value* find_value(const json::object* object, std::string_view key) {
  return object == nullptr ? nullptr : object->if_contains(key);
}

}  // namespace

std::optional<json::object> parse_object(std::string_view text) {
  json::parse_options options;
  options.max_depth = kDepthLimit;
  json::error_code error;
  json::value root = json::parse(text, error, {}, options);
  if (error || !root.is_object()) return std::nullopt;
  return std::move(root.get_object());
}

const json::object* find_object(const json::object* object, std::string_view key) {
  const json::value* value = find_value(object, key);
  return value == nullptr ? nullptr : value->if_object();
}

const json::array* find_array(const json::object* object, std::string_view key) {
  const json::value* value = find_value(object, key);
  return value == nullptr ? nullptr : value->if_array();
}

std::string_view find_text(const json::object* object, std::string_view key) {
  const json::value* value = find_value(object, key);
  const json::string* text = value == nullptr ? nullptr : value->if_string();
  return text == nullptr ? std::string_view() : std::string_view(*text);
}

std::string string_of(const json::object& object, std::string_view key) {
  return std::string(find_text(&object, key));
}

std::optional<std::uint64_t> find_count(const json::object& object, std::string_view key) {
  const json::value* value = object.if_contains(key);
  if (value == nullptr) return std::nullopt;
  json::error_code error;
  const auto count = value->to_number<std::uint64_t>(error);
  return error ? std::nullopt : std::optional(count);
}

std::optional<double> find_number(const boost::json::object* object, std::string_view key) {
  const boost::json::value* value = object == nullptr ? nullptr : object->if_contains(key);
  if (value == nullptr || !value->is_number()) return std::nullopt;
  return value->to_number<double>();
}

const boost::json::object* find_item(const boost::json::object* object, std::string_view key,
                                     std::string_view field, std::string_view value) {
  const boost::json::array* list = find_array(object, key);
  if (list == nullptr) return nullptr;
  for (const boost::json::value& item : *list) {
    if (find_text(item.if_object(), field) == value) return item.if_object();
  }
  return nullptr;
}

std::vector<std::string> read_variables(const boost::json::object* object, std::string_view key) {
  std::vector<std::string> entries;
  const boost::json::array* list = find_array(object, key);
  if (list == nullptr) return entries;
  for (const boost::json::value& item : *list) {
    entries.emplace_back(find_text(item.if_object(), "name"))
        .append("=")
        .append(find_text(item.if_object(), "value"));
  }
  return entries;
}

}  // namespace dkron::codec
