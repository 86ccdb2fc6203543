// JsonWriter: writes JSON text in one pass, and takes care of its commas, brackets and escapes.
//
//   JsonWriter::object().field("name", name).field("tags", tags).take()
//
// Strings are escaped as Dkron 4 does it, which includes <, >, &, U+2028 and U+2029. Invalid UTF-8
// becomes U+FFFD. A plain value: a copy continues independently from the same point.
#pragma once

#include <concepts>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <type_traits>

#include "lib/base/time.h"

namespace dkron {

// Text that is JSON already, and is written as it is.
struct RawJson {
  std::string_view text;
};

class JsonWriter {
 public:
  // These start with an open object or array.
  static JsonWriter object();
  static JsonWriter array();

  JsonWriter& begin_object();
  JsonWriter& begin_array();
  JsonWriter& end(std::string_view space_before = {});  // Closes the innermost one.
  JsonWriter& key(std::string_view name);
  JsonWriter& key(RawJson name);
  JsonWriter& space(std::string_view text);  // White space before the next key or value.

  // Takes text, a bool, an integer, nullptr, an Instant, a Duration or RawJson, and optionals,
  // lists and maps of those.
  template <class Value>
  JsonWriter& value(const Value& content);

  template <class Value>
  JsonWriter& field(std::string_view name, const Value& content) {
    return key(name).value(content);
  }
  // Leaves out what is empty, zero or false, and an optional without a value.
  template <class Value>
  JsonWriter& field_if_set(std::string_view name, const Value& content) {
    if constexpr (requires { content.empty(); }) {
      return content.empty() ? *this : field(name, content);
    } else {
      return content == Value() ? *this : field(name, content);
    }
  }

  void reserve(std::size_t size_bytes) { text_.reserve(size_bytes); }
  std::size_t size_bytes() const { return text_.size(); }
  std::string take();  // Closes all that is open, and leaves the writer empty.

 private:
  void separate();
  JsonWriter& open(char opening, char closing);
  JsonWriter& write(RawJson json);
  JsonWriter& write(std::string_view text);
  JsonWriter& write(std::int64_t number);
  JsonWriter& write(std::uint64_t number);
  JsonWriter& write(Instant time);
  JsonWriter& write(Duration duration);

  std::string text_;
  std::string closing_;  // The brackets that close what is open, the innermost last.
  bool needs_comma_ = false;
};

template <class Value>
JsonWriter& JsonWriter::value(const Value& content) {
  if constexpr (std::is_null_pointer_v<Value>) {
    return write(RawJson{"null"});
  } else if constexpr (std::same_as<Value, bool>) {
    return write(content ? RawJson{"true"} : RawJson{"false"});
  } else if constexpr (std::signed_integral<Value>) {
    return write(std::int64_t{content});
  } else if constexpr (std::unsigned_integral<Value>) {
    return write(std::uint64_t{content});
  } else if constexpr (std::convertible_to<const Value&, std::string_view>) {
    return write(std::string_view(content));
  } else if constexpr (requires { content.has_value(); }) {
    return content ? value(*content) : value(nullptr);
  } else if constexpr (requires { content.begin()->second; }) {
    begin_object();
    for (const auto& [name, entry] : content) field(name, entry);
    return end();
  } else if constexpr (requires { content.begin(); }) {
    begin_array();
    for (const auto& entry : content) value(entry);
    return end();
  } else {
    return write(content);
  }
}

}  // namespace dkron
