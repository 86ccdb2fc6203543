#include "domain/config/file.h"

#include <algorithm>
#include <utility>

#include "domain/config/dotenv_settings.h"
#include "lib/base/text/ascii.h"
#include "lib/base/text/go_text.h"
#include "lib/codec/document.h"
#include "lib/codec/source_text.h"

namespace dkron::config {
namespace {

using codec::Node;
using codec::ValueKind;

Result<codec::Format> format_of(const Path& name) {
  // A file that is called just ".env" has no extension for std::filesystem.
  const std::string file = name.filename().string();
  const std::size_t dot = file.rfind('.');
  const std::string extension = dot == file.npos ? "" : ascii_lower(file.substr(dot + 1));
  if (extension == "yaml" || extension == "yml") return codec::Format::Yaml;
  if (extension == "toml") return codec::Format::Toml;
  if (extension == "json") return codec::Format::Json;
  if (extension == "env" || extension == "dotenv") return codec::Format::Dotenv;
  return invalid("unsupported configuration format \"" + extension +
                 "\": use yaml, yml, toml, json, env or dotenv");
}

// Some published examples carry a stray quote at the end of a key.
std::string clean_key(const std::string& key) {
  std::string cleaned = ascii_lower(go::trim_space(key));
  while (!cleaned.empty() && (cleaned.back() == '"' || cleaned.back() == '\'')) cleaned.pop_back();
  return cleaned;
}

void add_members(const Node& map, FileValue* value) {
  for (const Node& entry : map.children) {
    if (!entry.is_scalar()) value->problem = "is nested too deeply";
    value->map[entry.key] = entry.text;
  }
}

FileValue to_value(const Node& node) {
  FileValue value;
  if (node.is_scalar()) {
    value.text = node.text;
    return value;
  }
  if (node.kind == ValueKind::Map) {
    add_members(node, &value);
  } else {
    for (const Node& item : node.children) {
      if (item.kind == ValueKind::List) value.problem = "is nested too deeply";
      if (item.kind == ValueKind::Map) add_members(item, &value);
      if (item.is_scalar()) value.list.push_back(item.text);
    }
  }
  const bool is_mapping = node.kind == ValueKind::Map || !value.map.empty();
  value.kind = is_mapping ? FileValue::Kind::Mapping : FileValue::Kind::Sequence;
  return value;
}

FileValues to_values(const Path& name, const Node& root) {
  FileValues values;
  for (const Node& entry : root.children) {
    FileValue& value = values[entry.key] = to_value(entry);
    value.place = name.string() + ": " + entry.position.to_string();
  }
  return values;
}

// Nullopt if release 0.1.0 read the same entries.
std::optional<Node> previous_root(codec::Format format, const codec::Documents& documents) {
  if (format == codec::Format::Dotenv) return read_dotenv_as_before(documents);
  if (documents.roots.empty()) return std::nullopt;
  if (documents.starts_empty) return Node{ValueKind::Map};
  const Node& first = documents.roots.front();
  if (documents.roots.size() == 1 && std::ranges::none_of(first.children, &Node::is_merged))
    return std::nullopt;
  Node root{ValueKind::Map};
  for (const Node& entry : first.children) {
    if (entry.is_merged) continue;
    root.children.push_back(entry);
    root.children.back().key = clean_key(entry.key);
  }
  return root;
}

// Only the first document can keep a node from starting, since release 0.1.0 read no other.
Result<ConfigFile> read_settings(const Path& name, std::string_view bytes) {
  constexpr std::string_view kNoMapping = "the top level must be a mapping of keys to values";
  const auto format = format_of(name);
  if (!format) return fail(format.error());
  auto documents = codec::read_documents(*format, bytes);
  if (!documents) return fail(documents.error());
  ConfigFile file;
  if (const auto root = previous_root(*format, *documents))
    file.previous_reading = to_values(name, *root);
  if (*format == codec::Format::Dotenv) read_dotenv_settings(&*documents);
  Node all{ValueKind::Map};
  for (Node& root : documents->roots) {
    const bool is_first = &root == &documents->roots.front() && !documents->starts_empty;
    if (root.kind != ValueKind::Map) {
      if (is_first) return codec::invalid_at(root.position, kNoMapping);
      documents->warnings.add(root.position, "ignoring a document: " + std::string(kNoMapping));
      continue;
    }
    for (Node& entry : root.children) {
      entry.key = clean_key(entry.key);
      all.children.push_back(std::move(entry));
    }
  }
  if (documents->late_error && *format != codec::Format::Yaml) return fail(*documents->late_error);
  codec::remove_duplicate_keys(&all, &documents->warnings);
  file.values = to_values(name, all);
  file.warnings = documents->warnings.all();
  if (documents->late_error)
    file.warnings.push_back(documents->late_error->message + "; no settings after it are read");
  return file;
}

}  // namespace

Result<ConfigFile> parse_config(const Path& name, std::string_view bytes) {
  const std::string prefix = name.string() + ": ";
  auto file = read_settings(name, bytes);
  if (!file) return invalid(prefix + file.error().message);
  for (std::string& warning : file->warnings) warning.insert(0, prefix);
  return file;
}

Result<ConfigFile> read_config_file(const Path& path) {
  const auto bytes = read_file(path, kFileLimitBytes);
  if (!bytes) return fail(bytes.error());
  return parse_config(path, *bytes);
}

std::vector<Path> config_directories(const Path& home, const Path& working_directory) {
  return {"/etc/dkron", home / ".dkron", working_directory / "config"};
}

std::optional<Path> find_config_file(const Path& home, const Path& working_directory) {
  for (const Path& directory : config_directories(home, working_directory)) {
    for (const char* extension : {"json", "toml", "yaml", "yml", "dotenv", "env"}) {
      const Path path = directory / (std::string("dkron.") + extension);
      std::error_code error;
      if (std::filesystem::is_regular_file(path, error)) return path;
    }
  }
  return std::nullopt;
}

}  // namespace dkron::config
