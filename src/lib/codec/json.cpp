#include "lib/codec/json.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>
#include <charconv>

#include "lib/base/text/go_json.h"
#include "lib/base/text/go_text.h"
#include "lib/codec/source_text.h"

namespace dkron::codec {
namespace {

constexpr std::string_view kJsonSpace = " \t\r\n";
constexpr std::size_t kEscapeSize = 6;  // \uXXXX

// The offset of the quote that ends the string at `start`.
std::size_t find_json_string_end(std::string_view text, std::size_t start) {
  std::size_t at = start + 1;
  while (text[at] != '"') at += text[at] == '\\' ? 2U : 1U;
  return at;
}

// Removes the first value from well-formed text, with the separators before it.
JsonValue take_json_value(std::string_view* rest) {
  std::string_view text = *rest;
  while (text[0] <= ' ' || text[0] == ',' || text[0] == ':') text.remove_prefix(1);
  std::size_t size = 0;
  if (text[0] == '"' || text[0] == '[' || text[0] == '{') {
    std::size_t depth = 0;
    do {
      const char c = text[size];
      if (c == '[' || c == '{') ++depth;
      if (c == ']' || c == '}') --depth;
      size = (c == '"' ? find_json_string_end(text, size) : size) + 1;
    } while (depth > 0);
  } else {
    size = text.find_first_of(" \t\r\n,]}");
  }
  *rest = text.substr(size);
  return JsonValue(text.substr(0, size));
}

// Concatenated files leave byte order marks between their values.
std::size_t skip_to_json_value(std::string_view text, std::size_t at) {
  for (;; at += 3) {
    at = std::min(text.find_first_not_of(kJsonSpace, at), text.size());
    if (!text.substr(at).starts_with("\xef\xbb\xbf")) return at;
  }
}

std::string_view json_syntax_hint(std::string_view before, char32_t found,
                                  std::string_view go_error) {
  if (go_error.ends_with("in string literal"))
    return "close the string, or write the character as an escape";
  if (go_error.ends_with("escape code")) return "write a backslash as \\\\";
  if (found == '/' || found == '#') return "JSON has no comments";
  if (found == '\'' || found == U'\u201c' || found == U'\u201d')
    return "use straight double quotes";
  const std::size_t previous = before.find_last_not_of(kJsonSpace);
  if ((found == ']' || found == '}') && previous != before.npos && before[previous] == ',')
    return "remove the comma before it";
  if (go_error.ends_with("object key string")) return "expected a key in double quotes";
  if (go_error.ends_with("after object key")) return "expected ':'";
  if (go_error.ends_with("key:value pair")) return "expected ',' or '}'";
  if (go_error.ends_with("array element")) return "expected ',' or ']'";
  return "expected a JSON value";
}

std::string describe_json_syntax(std::string_view text, std::size_t at, std::string_view go_error) {
  if (at == text.size()) return "unexpected end of JSON input";
  std::size_t size = 0;
  const char32_t found = go::decode_rune(text.substr(at), &size);
  const std::string_view character = text.substr(at, size);
  // A pasted no-break space would look like an ordinary one.
  const std::string shown = found > 0x7f && go::is_space(found)
                                ? fmt::format("\\u{:04x}", static_cast<unsigned>(found))
                                : escape_control_characters(character);
  return fmt::format("unexpected '{}'; {}", shown,
                     json_syntax_hint(text.substr(0, at), found, go_error));
}

// The number in the escape \uXXXX at that offset, or 0 if there is no such escape.
unsigned escape_at(std::string_view text, std::size_t at) {
  if (text.size() < at + kEscapeSize || !text.substr(at).starts_with("\\u")) return 0;
  unsigned value = 0;
  const char* const first = text.data() + at + 2;
  return std::from_chars(first, first + 4, value, 16).ptr == first + 4 ? value : 0;
}

}  // namespace

ValueKind JsonValue::kind() const {
  switch (raw_.front()) {
    case 'n': return ValueKind::Null;
    case 't':
    case 'f': return ValueKind::Boolean;
    case '"': return ValueKind::String;
    case '[': return ValueKind::List;
    case '{': return ValueKind::Map;
    default: return ValueKind::Number;
  }
}

std::string JsonValue::text() const {
  if (is(ValueKind::Null)) return {};
  if (!is(ValueKind::String)) return std::string(raw_);
  if (!raw_.contains('\\')) return std::string(raw_.substr(1, raw_.size() - 2));
  std::string repaired(raw_);
  for (std::size_t at = find_lone_surrogate(repaired); at != std::string::npos;
       at = find_lone_surrogate(repaired, at + kEscapeSize)) {
    repaired.replace(at + 2, 4, "fffd");
  }
  boost::json::parse_options options;
  options.allow_invalid_utf8 = true;
  boost::system::error_code error;
  const boost::json::value parsed = boost::json::parse(repaired, error, {}, options);
  return error ? std::string() : std::string(parsed.get_string());
}

std::size_t JsonValue::count_leaves() const {
  std::size_t count = 1;
  for (std::size_t at = 0; at < raw_.size(); ++at) {
    if (raw_[at] == '"') at = find_json_string_end(raw_, at);
    if (raw_[at] == ',') ++count;
  }
  return count;
}

JsonValue::Iterator JsonValue::begin() const {
  const bool has_entries = is(ValueKind::List) || is(ValueKind::Map);
  return {has_entries ? raw_.substr(1) : "]", is(ValueKind::Map)};
}

JsonValue::Iterator& JsonValue::Iterator::operator++() {
  entry_.reset();
  const char next = rest_[rest_.find_first_not_of(kJsonSpace)];
  if (next == ']' || next == '}') return *this;
  const JsonValue key = has_keys_ ? take_json_value(&rest_) : JsonValue("\"\"");
  entry_ = JsonEntry{key, take_json_value(&rest_)};
  return *this;
}

Result<std::optional<JsonValue>> read_json_value(std::string_view text, std::size_t* offset,
                                                 std::size_t depth_limit) {
  const std::size_t start = skip_to_json_value(text, *offset);
  if (start == text.size()) return std::nullopt;
  std::size_t size = 0;
  if (const auto error = go::json_error(text.substr(start), &size, depth_limit)) {
    return invalid_at(position_in(text, start + size),
                      *error == go::kJsonDepthError
                          ? fmt::format("values are nested more than {} levels deep", depth_limit)
                          : describe_json_syntax(text, start + size, *error));
  }
  *offset = skip_to_json_value(text, start + size);
  return JsonValue(text.substr(start, size));
}

std::size_t find_lone_surrogate(std::string_view text, std::size_t from) {
  constexpr unsigned kHalfMask = 0xfc00;
  constexpr unsigned kHigh = 0xd800;
  constexpr unsigned kLow = 0xdc00;
  for (std::size_t at = text.find('\\', from); at != text.npos; at = text.find('\\', at)) {
    const unsigned half = escape_at(text, at) & kHalfMask;
    if (half == kHigh && (escape_at(text, at + kEscapeSize) & kHalfMask) == kLow) {
      at += 2 * kEscapeSize;
    } else if (half == kHigh || half == kLow) {
      return at;
    } else {
      at += 2;  // This also skips an escaped backslash.
    }
  }
  return text.npos;
}

std::string_view kind_name(const JsonValue& value) {
  switch (value.kind()) {
    case ValueKind::Null: return "null";
    case ValueKind::Boolean: return "bool";
    case ValueKind::String: return "string";
    case ValueKind::List: return "array";
    case ValueKind::Map: return "object";
    default: return "number";
  }
}

}  // namespace dkron::codec
