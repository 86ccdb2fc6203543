// Text as editors, shells and export tools save it. Every reader of users' files starts here.
//
// Pure functions, thread-safe.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "lib/base/error.h"

namespace dkron {

// Returns the text without a byte order mark. UTF-16 and UTF-32 of either byte order, with or
// without a mark, become UTF-8. Line ends and bytes that are not UTF-8 stay as they are.
// InvalidArgument for damaged UTF-16 or UTF-32.
Result<std::string> decode_saved_text(std::string bytes);

// Both count from 1, and the column counts characters. LF, CRLF and CR end a line.
struct TextPosition {
  std::size_t line = 1;
  std::size_t column = 1;

  std::string to_string() const;  // "line 3, column 7"
};
TextPosition position_in(std::string_view text, std::size_t offset);

// The position of the first byte that is not valid UTF-8.
std::optional<TextPosition> find_invalid_utf8(std::string_view text);

// The text with control characters and invalid bytes as escapes (\n, \x1b, \u202e), so that it
// cannot move a terminal's cursor or forge a line.
std::string escape_control_characters(std::string_view text);
// The same for text with several lines: line feeds and tabs stay.
std::string escape_control_characters_in_lines(std::string_view text);

}  // namespace dkron
