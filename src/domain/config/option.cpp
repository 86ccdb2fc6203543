#include "domain/config/option.h"

#include <algorithm>
#include <charconv>

#include "lib/base/text/boolean.h"
#include "lib/base/text/go_text.h"

namespace dkron::config {
namespace {

std::unexpected<Error> parse_error(std::string_view function, std::string_view text,
                                   std::string_view why) {
  return fail(ErrorCode::InvalidArgument,
              std::string(function) + ": parsing " + go::quote(text) + ": " + std::string(why));
}

template <class Number>
Result<Number> parse_number(std::string_view function, std::string_view text) {
  const std::string_view digits = !text.empty() && text[0] == '+' ? text.substr(1) : text;
  Number value = 0;
  const auto [end, error] = std::from_chars(digits.data(), digits.data() + digits.size(), value);
  if (error == std::errc::result_out_of_range)
    return parse_error(function, text, "value out of range");
  if (error != std::errc() || end != digits.data() + digits.size()) {
    return parse_error(function, text, "invalid syntax");
  }
  return value;
}

// In the words of Go's reader of CSV.
std::unexpected<Error> malformed(std::size_t at, const std::string& why) {
  return fail(ErrorCode::InvalidArgument,
              "parse error on line 1, column " + std::to_string(at + 1) + ": " + why);
}

}  // namespace

std::string_view type_word(Type type) {
  switch (type) {
    case Type::Bool: return "";
    case Type::Int: return "int";
    case Type::Uint16: return "uint16";
    case Type::String: return "string";
    case Type::Strings: return "strings";
    case Type::Duration: return "duration";
  }
  return "";
}

Result<void> check_value(Type type, std::string_view text) {
  switch (type) {
    case Type::Bool:
      if (!parse_boolean(text)) return parse_error("strconv.ParseBool", text, "invalid syntax");
      return {};
    case Type::Int:
      if (auto n = parse_number<std::int64_t>("strconv.ParseInt", text); !n) return fail(n.error());
      return {};
    case Type::Uint16:
      if (auto n = parse_number<std::uint16_t>("strconv.ParseUint", text); !n)
        return fail(n.error());
      return {};
    case Type::String: return {};
    case Type::Strings:
      if (auto list = split_list(text); !list) return fail(list.error());
      return {};
    case Type::Duration:
      if (auto d = read_duration(text); !d) return fail(d.error());
      return {};
  }
  return {};
}

std::string value_hint(Type type) {
  switch (type) {
    case Type::Bool: return " (hint: use true or false)";
    case Type::Int: return " (hint: use a whole number)";
    case Type::Uint16: return " (hint: use a whole number from 0 to 65535)";
    case Type::String: return "";
    case Type::Strings:
      return " (hint: if an item contains a comma or a double quote, enclose the item in double "
             "quotes and write each inner quote twice)";
    case Type::Duration: return " (hint: use a number with a unit, such as 500ms, 30s or 1h30m)";
  }
  return "";
}

bool read_bool(std::string_view text) {
  return parse_boolean(text).value_or(false);
}

std::int64_t read_int(std::string_view text) {
  return parse_number<std::int64_t>("strconv.ParseInt", text).value_or(0);
}

bool is_bare_number(std::string_view text) {
  return !text.empty() && text.find_first_not_of("0123456789.") == text.npos;
}

Result<Duration> read_duration(std::string_view text) {
  if (!is_bare_number(text)) return parse_duration(text);
  auto as_nanoseconds = parse_duration(std::string(text) + "ns");
  if (!as_nanoseconds || *as_nanoseconds >= milliseconds(1)) return as_nanoseconds;
  return parse_duration(std::string(text) + "s");
}

// RFC 4180 as Go reads it: quotes count only around a whole field, "" inside them is one quote.
Result<std::vector<std::string>> split_list(std::string_view text) {
  std::vector<std::string> fields;
  if (text.empty()) return fields;
  std::size_t i = 0;
  for (;;) {
    std::string field;
    if (i < text.size() && text[i] == '"') {
      ++i;
      for (;; ++i) {
        if (i == text.size()) return malformed(i, "extraneous or missing \" in quoted-field");
        if (text[i] != '"') {
          field += text[i];
        } else if (i + 1 < text.size() && text[i + 1] == '"') {
          field += '"';
          ++i;
        } else {
          break;
        }
      }
      ++i;
      if (i < text.size() && text[i] != ',') {
        return malformed(i - 1, "extraneous or missing \" in quoted-field");
      }
    } else {
      const std::size_t comma = std::min(text.find(',', i), text.size());
      field = text.substr(i, comma - i);
      if (const std::size_t quote = field.find('"'); quote != std::string::npos)
        return malformed(i + quote, "bare \" in non-quoted field");
      i = comma;
    }
    fields.push_back(std::move(field));
    if (i >= text.size()) return fields;
    ++i;
  }
}

}  // namespace dkron::config
