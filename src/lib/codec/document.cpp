#include "lib/codec/document.h"

#include <fmt/format.h>

#include <map>
#include <utility>

#include "lib/base/text/go_text.h"
#include "lib/codec/formats.h"
#include "lib/codec/source_text.h"

namespace dkron::codec {
namespace {

// Also drops the byte order marks that concatenated files have at the start of a line.
std::string with_lf_line_ends(std::string_view text) {
  std::string out;
  out.reserve(text.size());
  while (!text.empty()) {
    if (text.starts_with("\xef\xbb\xbf") && (out.empty() || out.back() == '\n')) {
      text.remove_prefix(3);
      continue;
    }
    out += text.front() == '\r' ? '\n' : text.front();
    text.remove_prefix(text.starts_with("\r\n") ? 2 : 1);
  }
  return out;
}

Node json_to_node(const JsonValue& value, std::string_view text, PositionFinder* positions,
                  Warnings* warnings) {
  Node node{value.kind(), positions->at(value.offset_in(text))};
  if (node.is_scalar()) node.text = value.text();
  for (const auto& [key, entry] : value) {
    const TextPosition position =
        positions->at((node.kind == ValueKind::Map ? key : entry).offset_in(text));
    Node& child = node.children.emplace_back(json_to_node(entry, text, positions, warnings));
    child.key = key.text();
    child.position = position;
  }
  if (node.kind == ValueKind::Map) remove_duplicate_keys(&node, warnings);
  return node;
}

Result<void> read_json_documents(const std::string& text, Documents* documents) {
  PositionFinder positions(text);
  for (std::size_t offset = 0;;) {
    const auto value = read_json_value(text, &offset, kDocumentDepthLimit);
    if (!value) return fail(value.error());
    if (!*value) return {};
    if ((*value)->is(ValueKind::Null)) continue;
    documents->roots.push_back(json_to_node(**value, text, &positions, &documents->warnings));
  }
}

Result<void> read_format(Format format, const std::string& text, Documents* documents) {
  switch (format) {
    case Format::Yaml: return read_yaml(text, documents);
    case Format::Toml: return read_toml(text, documents);
    case Format::Dotenv: return read_dotenv(text, documents);
    case Format::Json: break;
  }
  return read_json_documents(text, documents);
}

}  // namespace

void Warnings::add(TextPosition position, std::string_view text) {
  if (texts_.size() > kLimit) return;
  texts_.push_back(position.to_string() + ": " +
                   std::string(texts_.size() < kLimit ? text : "further warnings are omitted"));
}

Result<Documents> read_documents(Format format, std::string_view bytes) {
  const auto source = SourceText::decode(bytes);
  if (!source) return fail(source.error());
  const std::string text = with_lf_line_ends(source->view());
  Documents documents;
  if (const auto position = find_invalid_utf8(text))
    documents.warnings.add(*position, "the file is not valid UTF-8; save it as UTF-8");
  if (const auto read = read_format(format, text, &documents); !read) {
    if (documents.roots.empty() && !documents.starts_empty) return fail(read.error());
    documents.late_error = read.error();
  }
  return documents;
}

void remove_duplicate_keys(Node* map, Warnings* warnings) {
  constexpr std::size_t kShownKeyBytes = 100;
  std::map<std::string, std::size_t> indexes;
  std::vector<Node> unique;
  for (Node& entry : map->children) {
    const auto [found, is_new] = indexes.try_emplace(entry.key, unique.size());
    if (is_new) {
      unique.push_back(std::move(entry));
      continue;
    }
    Node& earlier = unique[found->second];
    warnings->add(entry.position, fmt::format("duplicate key {}; the value on line {} is ignored",
                                              go::quote(entry.key.substr(0, kShownKeyBytes)),
                                              earlier.position.line));
    earlier = std::move(entry);
  }
  map->children = std::move(unique);
}

std::unexpected<Error> nested_too_deeply(TextPosition position) {
  return invalid_at(position,
                    fmt::format("values are nested more than {} levels deep", kDocumentDepthLimit));
}

}  // namespace dkron::codec
