#include "tools/jobfile/tree.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "lib/base/text/ascii.h"
#include "lib/base/text/go_text.h"
#include "lib/base/text/json_writer.h"
#include "lib/codec/json.h"

namespace dkron::jobfile {
namespace {

// YAML limits a key without the indicator "?" to 1,024 characters.
constexpr std::size_t kSimpleKeyBytes = 1'000;

std::string double_quoted(std::string_view text) {
  std::string out = "\"";
  for (std::size_t size = 0; !text.empty(); text.remove_prefix(size)) {
    const char32_t rune = go::decode_rune(text, &size);
    if (rune == '"' || rune == '\\') {
      out.append("\\").append(text.substr(0, 1));
    } else if (rune == '\n' || rune == '\t') {
      out += rune == '\n' ? "\\n" : "\\t";
    } else if (rune <= 0xffff && !go::is_printable(rune)) {
      out += fmt::format("\\u{:04x}", static_cast<unsigned>(rune));
    } else {
      out += text.substr(0, size);
    }
  }
  return out + '"';
}

bool has_only_printable_lines(std::string_view text) {
  for (std::size_t size = 0; !text.empty(); text.remove_prefix(size)) {
    const char32_t rune = go::decode_rune(text, &size);
    if (rune != '\n' && !go::is_printable(rune)) return false;
  }
  return true;
}

// Whether every YAML reader takes the unquoted line for this very string.
bool can_be_plain(std::string_view line) {
  static constexpr std::string_view kWords[] = {"true", "false", "yes", "no",  "on",
                                                "off",  "y",     "n",   "null"};
  if (line.empty() || line.back() == ' ' || line.back() == ':') return false;
  if (go::is_digit(line.front()))  // A duration, such as 1h30m.
    return !go::is_digit(line.back()) && line.find_first_not_of("0123456789dhms") == line.npos;
  const char first = ascii_lower(line.front());
  return ((first >= 'a' && first <= 'z') || first == '/') && line.find(": ") == line.npos &&
         line.find(" #") == line.npos && !std::ranges::contains(kWords, ascii_lower(line));
}

std::string yaml_line(std::string_view text) {
  if (text.find('\n') != text.npos || !has_only_printable_lines(text)) return double_quoted(text);
  if (can_be_plain(text)) return std::string(text);
  if (text.find_first_of("\"\\") == text.npos) return double_quoted(text);
  std::string out = "'";
  for (const char c : text) out.append(c == '\'' ? 2 : 1, c);
  return out + "'";
}

bool can_be_block(std::string_view text) {
  return text.find('\n') != text.npos && text.front() != ' ' && text.front() != '\n' &&
         !text.ends_with("\n\n") && !text.ends_with(' ') && text.find(" \n") == text.npos &&
         has_only_printable_lines(text);
}

void append_yaml_block(std::string* out, std::string_view text, std::size_t indent) {
  *out += text.ends_with('\n') ? " |\n" : " |-\n";
  while (!text.empty()) {
    const std::string_view line = text.substr(0, text.find('\n'));
    out->append(line.empty() ? 0 : indent, ' ').append(line).append("\n");
    text.remove_prefix(std::min(line.size() + 1, text.size()));
  }
}

void append_yaml_entries(std::string* out, const codec::Node& parent, std::size_t indent) {
  for (const codec::Node& node : parent.children) {
    out->append(indent, ' ');
    if (parent.kind == codec::ValueKind::List) {
      *out += '-';
    } else if (const std::string key = yaml_line(node.key); key.size() <= kSimpleKeyBytes) {
      out->append(key).append(":");
    } else {
      out->append("? ").append(key).append("\n").append(indent, ' ').append(":");
    }
    const bool is_text = node.kind == codec::ValueKind::String;
    if (!node.children.empty()) {
      const std::size_t start = out->size();
      *out += '\n';
      append_yaml_entries(out, node, indent + 2);
      // The first entry shares the line of the dash.
      if (parent.kind == codec::ValueKind::List) out->erase(start, indent + 2);
    } else if (is_text && can_be_block(node.text)) {
      append_yaml_block(out, node.text, indent + 2);
    } else {
      out->append(" ").append(is_text ? yaml_line(node.text) : to_compact_json(node)).append("\n");
    }
  }
}

// `line_start` is a line break and the node's indentation, or empty for compact JSON.
void write_json_tree(JsonWriter& json, const codec::Node& node, const std::string& line_start) {
  if (node.is_scalar()) {
    json.value(RawJson{node.kind == codec::ValueKind::String ? double_quoted(node.text)
                       : node.kind == codec::ValueKind::Null ? "null"
                                                             : node.text});
    return;
  }
  const bool is_map = node.kind == codec::ValueKind::Map;
  const std::string inner = line_start.empty() ? "" : line_start + "  ";
  is_map ? json.begin_object() : json.begin_array();
  for (const codec::Node& child : node.children) {
    json.space(inner);
    if (is_map) json.key(RawJson{double_quoted(child.key)}).space(inner.empty() ? "" : " ");
    write_json_tree(json, child, inner);
  }
  json.end(node.children.empty() ? "" : line_start);
}

}  // namespace

const codec::Node* find_field(const codec::Node* map, std::string_view key) {
  if (map == nullptr || map->kind != codec::ValueKind::Map) return nullptr;
  const auto found = std::ranges::find(map->children, key, &codec::Node::key);
  return found == map->children.end() || found->kind == codec::ValueKind::Null ? nullptr : &*found;
}

std::string field_text(const codec::Node* map, std::string_view key) {
  const codec::Node* field = find_field(map, key);
  return field == nullptr ? "" : field->text;
}

codec::Node make_text(std::string key, std::string text) {
  return {.kind = codec::ValueKind::String, .key = std::move(key), .text = std::move(text)};
}

std::string to_compact_json(const codec::Node& node) {
  JsonWriter json;
  write_json_tree(json, node, "");
  return json.take();
}

std::string to_indented_json(const codec::Node& node) {
  JsonWriter json;
  write_json_tree(json, node, "\n");
  return json.take() + '\n';
}

std::string to_yaml(const codec::Node& map) {
  std::string out;
  append_yaml_entries(&out, map, 0);
  return out;
}

Result<std::string> json_to_yaml(std::string_view json) {
  std::size_t offset = 0;
  const auto value = codec::read_json_value(json, &offset, codec::kDocumentDepthLimit);
  if (!value || !*value) return invalid("the text is not JSON");
  std::string out;
  // One entry at a time, so that a long list needs no large tree.
  for (const auto& entry : **value) {
    codec::Node parent{.kind = (*value)->kind()};
    parent.children.push_back(tree_of_json(entry.value, entry.key.text()));
    append_yaml_entries(&out, parent, 0);
  }
  return out.empty() ? std::string((*value)->raw()) + '\n' : out;
}

codec::Node tree_of_json(const codec::JsonValue& value, std::string key) {
  codec::Node node{.kind = value.kind(), .key = std::move(key)};
  if (node.is_scalar()) {
    node.text = value.text();
    return node;
  }
  for (const auto& entry : value)
    node.children.push_back(tree_of_json(entry.value, entry.key.text()));
  return node;
}

}  // namespace dkron::jobfile
