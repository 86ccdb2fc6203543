#include "domain/model/values.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include "domain/model/unicode.h"
#include "lib/base/text/go_text.h"
#include "lib/base/text/lists.h"
#include "lib/base/try.h"
#include "lib/codec/json.h"

namespace dkron::model {
namespace {

constexpr std::size_t kValueNameLimitBytes = 64;
constexpr std::size_t kPointerLimitBytes = 256;
constexpr const char* kValueNameRule = "a name must have 1 to 64 letters, digits or underscores";

bool is_value_name(std::string_view name) {
  const auto is_allowed = [](char c) {
    return c == '_' || (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
  };
  return !name.empty() && name.size() <= kValueNameLimitBytes &&
         std::ranges::all_of(name, is_allowed);
}

std::string_view skip_utf8_mark(std::string_view text) {
  return text.starts_with("\xEF\xBB\xBF") ? text.substr(3) : text;
}

std::vector<std::string_view> split_value_lines(std::string_view text) {
  std::vector<std::string_view> lines;
  while (!text.empty()) {
    std::string_view& line = lines.emplace_back(text.substr(0, text.find('\n')));
    text.remove_prefix(std::min(text.size(), line.size() + 1));
    while (line.ends_with('\r')) line.remove_suffix(1);
  }
  return lines;
}

// RFC 6901.
Result<std::vector<std::string>> split_pointer(std::string_view pointer) {
  if (pointer.size() > kPointerLimitBytes || !(pointer.empty() || pointer.starts_with('/')))
    return invalid("expected a JSON pointer of at most 256 bytes, such as /items/0/id");
  std::vector<std::string> keys;
  for (std::size_t i = 0; i < pointer.size(); ++i) {
    if (pointer[i] == '/') {
      keys.emplace_back();
    } else if (pointer[i] != '~') {
      keys.back() += pointer[i];
    } else {
      const std::string_view code = pointer.substr(++i, 1);
      if (code != "0" && code != "1") return invalid("in a JSON pointer, write ~ as ~0");
      keys.back() += code == "0" ? '~' : '/';
    }
  }
  return keys;
}

std::optional<codec::JsonValue> read_whole_json(std::string_view text) {
  std::size_t offset = 0;
  const auto value = codec::read_json_value(text, &offset);
  return value && offset == text.size() ? *value : std::nullopt;
}

std::optional<codec::JsonValue> find_json_child(codec::JsonValue parent, const std::string& key) {
  const bool is_map = parent.is(codec::ValueKind::Map);
  if (!is_map && !parent.is(codec::ValueKind::List)) return std::nullopt;
  std::size_t index = 0;
  for (const codec::JsonEntry entry : parent) {
    if (key == (is_map ? entry.key.text() : std::to_string(index++))) return entry.value;
  }
  return std::nullopt;
}

}  // namespace

Result<Values> parse_values(std::string_view text) {
  if (text.find('\0') != text.npos || !is_valid_utf8(text))
    return invalid("the file must be UTF-8 text without NUL characters");
  const std::vector<std::string_view> lines = split_value_lines(skip_utf8_mark(text));
  Values values;
  for (auto line = lines.begin(); line != lines.end(); ++line) {
    if (go::trim_space(*line).empty()) continue;
    const auto error = [&](std::string_view why) {
      return invalid(fmt::format("line {}: {}", line - lines.begin() + 1, why));
    };
    if (line->find('\r') != text.npos) return error("lines must end with LF or CRLF");
    const std::size_t name_end = std::min(line->find('='), line->find("<<"));
    if (name_end == text.npos) return error("expected name=value or name<<DELIMITER");
    const std::string name(line->substr(0, name_end));
    if (!is_value_name(name)) return error(kValueNameRule);
    if ((*line)[name_end] == '=') {
      values[name] = line->substr(name_end + 1);
      continue;
    }
    const std::string_view delimiter = line->substr(name_end + 2);
    const auto end = std::find(line + 1, lines.end(), delimiter);
    if (delimiter.empty() || end == lines.end())
      return error("the block must end with its delimiter on a line of its own");
    values[name] = fmt::to_string(fmt::join(line + 1, end, "\n"));
    line = end;
  }
  return values;
}

Result<void> validate_outputs(const StringMap& pointers) {
  if (pointers.size() > kValuesLimit)
    return invalid(fmt::format("outputs can have at most {} entries", kValuesLimit));
  for (const auto& [name, pointer] : pointers) {
    const auto keys = is_value_name(name) ? split_pointer(pointer) : invalid(kValueNameRule);
    if (keys) continue;
    return invalid(fmt::format("outputs: {}: {}", go::quote(name.substr(0, kValueNameLimitBytes)),
                               keys.error().message));
  }
  return {};
}

Result<Values> select_values(const StringMap& pointers, std::string_view output) {
  output = go::trim_space(skip_utf8_mark(output));
  auto document = read_whole_json(output);
  if (!document) document = read_whole_json(output.substr(output.rfind('\n') + 1));
  if (!document) return invalid("neither the output nor its last line is JSON");
  Values values;
  for (const auto& [name, pointer] : pointers) {
    DK_ASSIGN(const auto keys, split_pointer(pointer));
    codec::JsonValue value = *document;
    for (const std::string& key : keys) {
      const auto child = find_json_child(value, key);
      if (!child)
        return invalid(fmt::format("{}: the output has nothing at {}", name, go::quote(pointer)));
      value = *child;
    }
    values[name] = value.text();
  }
  return values;
}

bool resembles_json(std::string_view output) {
  return std::ranges::any_of(split_at(skip_utf8_mark(output), '\n'), [](std::string_view line) {
    line = go::trim_space(line);
    // The lines of a text log often start or end with a bracket, as in "[INFO]" or "${HOME}".
    const bool ends_object = (line.ends_with('}') || line.ends_with("}]")) &&
                             (line.starts_with('}') || line.find('"') != line.npos);
    return line.starts_with('{') || ends_object || line == "]" ||
           (line.starts_with('[') && read_whole_json(line));
  });
}

Result<void> validate_values(const Values& values) {
  std::size_t size_bytes = 0;
  for (const auto& [name, value] : values) {
    if (!is_value_name(name)) return invalid(kValueNameRule);
    if (value.find('\0') != value.npos || !is_valid_utf8(value))
      return invalid("the value " + name + " must be UTF-8 text without NUL characters");
    size_bytes += name.size() + value.size();
  }
  if (values.size() > kValuesLimit)
    return invalid(
        fmt::format("the run has {} values; the limit is {}", values.size(), kValuesLimit));
  if (size_bytes <= kValuesLimitBytes) return {};
  return invalid(fmt::format("the run's values and their names have {} bytes; the limit is {}",
                             size_bytes, kValuesLimitBytes));
}

}  // namespace dkron::model
