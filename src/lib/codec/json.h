// JSON that users wrote, read in place.
//
// A JsonValue is a view of well-formed text, so a document of any size takes no memory beyond its
// text, numbers stay as they were written, and every value has an offset. Invalid UTF-8 in strings
// is left to the caller. The text must outlive the views. No shared state, thread-safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "lib/base/error.h"

namespace dkron::codec {

enum class ValueKind : std::uint8_t { Null, Boolean, Number, String, List, Map };

inline constexpr std::size_t kJsonDepthLimit = 1'000;

class JsonValue {
 public:
  class Iterator;
  struct End {};

  // `raw` must be the raw() of a value that read_json_value() has checked, or of a part of one.
  explicit JsonValue(std::string_view raw) : raw_(raw) {}

  ValueKind kind() const;
  bool is(ValueKind wanted) const { return kind() == wanted; }
  std::string_view raw() const { return raw_; }
  std::size_t offset_in(std::string_view text) const {
    return static_cast<std::size_t>(raw_.data() - text.data());
  }
  // The content of a string, in which an unpaired surrogate escape becomes U+FFFD. Empty for null.
  // Any other value as it was written.
  std::string text() const;
  // The number of values that hold no others, at any depth.
  std::size_t count_leaves() const;

  // The entries of a list or a map in the order of the text, including duplicate keys.
  Iterator begin() const;
  End end() const { return {}; }

 private:
  std::string_view raw_;
};

struct JsonEntry {
  JsonValue key;  // An empty string in a list.
  JsonValue value;
};

class JsonValue::Iterator {
 public:
  Iterator(std::string_view rest, bool has_keys) : rest_(rest), has_keys_(has_keys) { ++*this; }

  JsonEntry operator*() const { return *entry_; }
  Iterator& operator++();
  bool operator==(End) const { return !entry_; }

 private:
  std::string_view rest_;
  bool has_keys_;
  std::optional<JsonEntry> entry_;
};

// Checks and returns the value at `*offset`, and advances `*offset` to the next value or to the end
// of the text. Nullopt: only white space is left. An error gives the line, column and cause.
Result<std::optional<JsonValue>> read_json_value(std::string_view text, std::size_t* offset,
                                                 std::size_t depth_limit = kJsonDepthLimit);

// The offset of the first surrogate escape (\ud800) without its other half, or npos.
std::size_t find_lone_surrogate(std::string_view text, std::size_t from = 0);

// "object", "array", "string", "bool", "number" or "null".
std::string_view kind_name(const JsonValue& value);

}  // namespace dkron::codec
