// Files that users write in YAML, JSON, TOML or dotenv, read into one kind of tree.
//
// For every format: a byte order mark, UTF-16, UTF-32 and any line ends are understood, numbers
// stay as they were written, nesting and expansion are limited, and a message starts with its line
// and column. The caller adds the file's name. Pure functions, thread-safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "lib/base/error.h"
#include "lib/base/text/saved_text.h"
#include "lib/codec/json.h"

namespace dkron::codec {

enum class Format : std::uint8_t { Yaml, Json, Toml, Dotenv };

inline constexpr std::size_t kDocumentDepthLimit = 64;

struct Node {
  // Unquoted YAML scalars are strings, since only the reader of a field knows its type.
  ValueKind kind = ValueKind::Null;
  TextPosition position{};  // For an entry of a map, that of its key.
  std::string key{};        // Of an entry of a map. Keys are unique within it.
  std::string text{};       // Of a scalar.
  std::vector<Node> children{};
  bool is_plain = false;   // A YAML scalar without quotes or a tag.
  bool is_merged = false;  // An entry that YAML's `<<` brought into its map.

  bool is_scalar() const { return kind != ValueKind::List && kind != ValueKind::Map; }
};

// Keeps the first kLimit warnings, and then one that says that there are more.
class Warnings {
 public:
  static constexpr std::size_t kLimit = 50;

  void add(TextPosition position, std::string_view text);
  const std::vector<std::string>& all() const { return texts_; }

 private:
  std::vector<std::string> texts_;
};

// The two sides of a dotenv line's `=`, with their blanks, quotes and comment.
struct WrittenLine {
  std::string name;
  std::string value;  // Of a value with several lines, all of them.
};

struct Documents {
  std::vector<Node> roots;                          // Without empty documents.
  bool starts_empty = false;                        // The first YAML document is empty.
  std::map<std::size_t, WrittenLine> dotenv_lines;  // By line number.
  Warnings warnings;
  // An error that still left at least one document, even an empty one. The text after it is
  // missing from `roots`.
  std::optional<Error> late_error;
};

Result<Documents> read_documents(Format format, std::string_view bytes);

// Of several entries with the same key, keeps the last and warns with both lines.
void remove_duplicate_keys(Node* map, Warnings* warnings);

}  // namespace dkron::codec
