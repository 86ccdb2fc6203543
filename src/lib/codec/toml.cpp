// TOML, through toml++.
// Malformed input violates some of its assertions, and is refused afterwards. They must neither
// abort nor, as they do under NDEBUG, become assumptions of the optimizer.
#pragma push_macro("NDEBUG")
#undef NDEBUG
#define TOML_ASSERT(expression) static_assert(true)
#include <toml++/toml.h>
#pragma pop_macro("NDEBUG")

#include <algorithm>
#include <sstream>
#include <utility>

#include "lib/codec/formats.h"
#include "lib/codec/source_text.h"

namespace dkron::codec {
namespace {

// toml++ reaches code that it declares unreachable at some bytes that are not ASCII. It therefore
// gets each such byte as a mark and two hex digits, which are converted back after parsing.
constexpr std::string_view kByteMark = "Zq7x";
constexpr std::string_view kHexDigits = "0123456789abcdef";

std::string cover_bytes(std::string_view text) {
  std::string covered;
  for (; !text.empty(); text.remove_prefix(1)) {
    const auto byte = static_cast<unsigned char>(text.front());
    if (byte < 0x80 && !text.starts_with(kByteMark)) {
      covered += text.front();
    } else {
      covered.append(kByteMark).append({kHexDigits[byte >> 4U], kHexDigits[byte & 15U]});
    }
  }
  return covered;
}

std::string uncover_bytes(std::string_view text) {
  std::string bytes;
  for (;;) {
    const std::size_t at = text.find(kByteMark);
    bytes += text.substr(0, at);
    if (at == text.npos || text.size() - at < kByteMark.size() + 2) return bytes;
    text.remove_prefix(at + kByteMark.size());
    bytes += static_cast<char>(kHexDigits.find(text[0]) << 4U | kHexDigits.find(text[1]));
    text.remove_prefix(2);
  }
}

// The offset of the last character of the string that starts at `start`.
std::size_t find_toml_string_end(std::string_view text, std::size_t start) {
  const char quote = text[start];
  const std::string triple(3, quote);
  const bool is_multiline = text.substr(start).starts_with(triple);
  for (std::size_t at = start + (is_multiline ? 3 : 1); at < text.size(); ++at) {
    if (text[at] == '\\' && quote == '"') {
      ++at;
    } else if (!is_multiline && text[at] == quote) {
      return at;
    } else if (is_multiline && text.substr(at).starts_with(triple)) {
      return std::min(text.find_first_not_of(quote, at), text.size()) - 1;
    }
  }
  return text.size();
}

// toml++ limits nested brackets but not dotted keys, and overflows the stack on a long one.
Result<void> check_dotted_keys(std::string_view text) {
  std::size_t dots = 0;
  for (std::size_t at = 0; at < text.size(); ++at) {
    const char c = text[at];
    if (c == '"' || c == '\'') at = find_toml_string_end(text, at);
    if (c == '#') at = std::min(text.find('\n', at), text.size()) - 1;
    if (c == '\n' || c == '=' || c == ',') dots = 0;
    if (c == '.' && ++dots == kDocumentDepthLimit) return nested_too_deeply(position_in(text, at));
  }
  return {};
}

class TomlConverter {
 public:
  explicit TomlConverter(std::string_view covered) : covered_(covered) {
    for (std::size_t at = 0; at < covered.size(); ++at) {
      if (covered[at] == '\n') line_starts_.push_back(at + 1);
    }
  }

  std::size_t offset_of(const toml::source_position& position) const {
    if (!position || position.line > line_starts_.size()) return covered_.size();
    return std::min(line_starts_[position.line - 1] + position.column - 1, covered_.size());
  }

  Result<Node> convert(const toml::node& value, const toml::source_position& start,
                       std::size_t depth) const {
    Node node{ValueKind::String, {start.line, start.column}};
    if (depth > kDocumentDepthLimit) return nested_too_deeply(node.position);
    if (const auto* table = value.as_table()) {
      node.kind = ValueKind::Map;
      for (const auto& [key, entry] : *table) {
        auto child = convert(entry, key.source().begin, depth + 1);
        if (!child) return child;
        child->key = uncover_bytes(key.str());
        node.children.push_back(std::move(*child));
      }
    } else if (const auto* array = value.as_array()) {
      node.kind = ValueKind::List;
      for (const toml::node& entry : *array) {
        auto child = convert(entry, entry.source().begin, depth + 1);
        if (!child) return child;
        node.children.push_back(std::move(*child));
      }
    } else {
      if (value.is_number()) node.kind = ValueKind::Number;
      if (value.is_boolean()) node.kind = ValueKind::Boolean;
      node.text = scalar_text(value);
    }
    return node;
  }

 private:
  std::string scalar_text(const toml::node& value) const {
    if (const auto* text = value.as_string()) return uncover_bytes(text->get());
    if (value.is_floating_point()) {
      const std::string_view rest = covered_.substr(offset_of(value.source().begin));
      return std::string(rest.substr(0, rest.find_first_of(" \t\n,]}#")));
    }
    std::ostringstream out;
    value.visit([&out](const auto& scalar) {
      if constexpr (toml::is_value<decltype(scalar)>) out << scalar;
    });
    return out.str();
  }

  std::string_view covered_;
  std::vector<std::size_t> line_starts_{0};
};

}  // namespace

Result<void> read_toml(const std::string& text, Documents* documents) {
  if (auto checked = check_dotted_keys(text); !checked) return checked;
  const std::string covered = cover_bytes(text);
  const TomlConverter converter(covered);
  try {
    auto root = converter.convert(toml::parse(covered), {1, 1}, 0);
    if (!root) return fail(root.error());
    documents->roots.push_back(std::move(*root));
    return {};
  } catch (const toml::parse_error& error) {
    const std::string before = uncover_bytes(
        std::string_view(covered).substr(0, converter.offset_of(error.source().begin)));
    return invalid_at(position_in(before, before.size()),
                      escape_control_characters(uncover_bytes(error.description())));
  }
}

}  // namespace dkron::codec
