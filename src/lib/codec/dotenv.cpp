// Dotenv: NAME=value lines, with an optional `export`, comments, and single or double quotes.
// Variables in values are not expanded.
#include <algorithm>
#include <cctype>
#include <utility>

#include "lib/base/text/go_text.h"
#include "lib/codec/formats.h"
#include "lib/codec/source_text.h"

namespace dkron::codec {
namespace {

std::string_view first_line_of(std::string_view text) {
  return text.substr(0, text.find('\n'));
}

bool is_at_value_end(std::string_view rest) {
  const std::size_t next = rest.find_first_not_of(" \t");
  return next == rest.npos || rest[next] == '\n' || (rest[next] == '#' && next > 0);
}

// `text` starts with the opening quote. Within its line, the value may contain the same quote
// unescaped, as in "{"a":1}". On a later line, the first unescaped quote must end it.
std::size_t find_closing_quote(std::string_view text) {
  const std::size_t line_size = first_line_of(text).size();
  std::size_t escaped_at_end = text.npos;  // As in "C:\dir\".
  for (std::size_t at = text.find(text[0], 1); at != text.npos; at = text.find(text[0], at + 1)) {
    if (at > line_size && escaped_at_end != text.npos) break;
    const bool is_escaped = text[0] == '"' && text[at - 1] == '\\';
    const bool is_last = is_at_value_end(text.substr(at + 1));
    if (is_last && !is_escaped) return at;
    if (is_last && at < line_size) escaped_at_end = at;
    if (at > line_size && !is_escaped) break;
  }
  return escaped_at_end;
}

// Backslashes are escapes only in a value that escapes all of its quotes, as in "{\"a\":1}".
std::string without_quote_escapes(std::string_view text) {
  if (text.find('"') == text.npos) return std::string(text);
  std::string out;
  for (std::size_t at = 0; at < text.size(); ++at) {
    if (text[at] == '"') return std::string(text);
    if (text.substr(at).starts_with("\\\"") || text.substr(at).starts_with("\\\\")) ++at;
    out += text[at];
  }
  return out;
}

// A comment starts at a `#` after a blank, unless a quote is open, as in {"text":"Run #1"}. The
// apostrophe in "it's" opens none.
std::string_view without_dotenv_comment(std::string_view line) {
  char quote = 0;
  for (std::size_t at = 0; at < line.size(); ++at) {
    const char c = line[at];
    const char before = at == 0 ? '=' : line[at - 1];
    if (quote == '"' && c == '\\') {
      ++at;
    } else if (quote != 0) {
      if (c == quote) quote = 0;
    } else if (c == '"' || (c == '\'' && std::isalnum(static_cast<unsigned char>(before)) == 0)) {
      quote = c;
    } else if (c == '#' && (before == ' ' || before == '\t')) {
      return line.substr(0, at);
    }
  }
  return line;
}

// `*rest` starts after the `=`, and is advanced to the last line of the value.
std::string take_dotenv_value(std::string_view* rest) {
  const std::string_view line = first_line_of(*rest);
  const std::string_view start = rest->substr(std::min(line.find_first_not_of(" \t"), line.size()));
  if (start.starts_with('"') || start.starts_with('\'')) {
    if (const std::size_t end = find_closing_quote(start); end != start.npos) {
      *rest = start.substr(end);
      const std::string_view quoted = start.substr(1, end - 1);
      return start[0] == '"' ? without_quote_escapes(quoted) : std::string(quoted);
    }
  }
  return std::string(go::trim_space(without_dotenv_comment(line)));
}

}  // namespace

Result<void> read_dotenv(const std::string& text, Documents* documents) {
  Node root{ValueKind::Map};
  PositionFinder positions(text);
  for (std::string_view rest = text; !rest.empty();
       rest.remove_prefix(std::min(first_line_of(rest).size() + 1, rest.size()))) {
    std::string_view line = go::trim_space(first_line_of(rest));
    if (line.empty() || line.front() == '#') continue;
    if (line.starts_with("export ") || line.starts_with("export\t")) line.remove_prefix(7);
    const auto offset = static_cast<std::size_t>(line.data() - text.data());
    const TextPosition position = positions.at(offset);
    const std::size_t equals = line.find('=');
    if (equals == line.npos || equals == 0) return invalid_at(position, "expected NAME=value");
    const std::string_view start = std::string_view(text).substr(offset + equals + 1);
    rest = start;
    root.children.push_back({ValueKind::String, position,
                             std::string(go::trim_space(line.substr(0, equals))),
                             take_dotenv_value(&rest)});
    const std::string_view value =
        start.substr(0, start.size() - rest.size() + first_line_of(rest).size());
    documents->dotenv_lines[position.line] = {
        std::string(line.substr(0, equals)),
        std::string(value.substr(0, value.find_last_not_of(" \t") + 1))};
  }
  remove_duplicate_keys(&root, &documents->warnings);
  documents->roots.push_back(std::move(root));
  return {};
}

}  // namespace dkron::codec
