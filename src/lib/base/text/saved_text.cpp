#include "lib/base/text/saved_text.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "lib/base/text/go_text.h"

namespace dkron {

namespace {

using std::string_view_literals::operator""sv;

void append_code_point(std::string* out, char32_t point) {
  if (point < 0x80) {
    out->push_back(static_cast<char>(point));
    return;
  }
  const unsigned tail = 1U + (point >= 0x800 ? 1U : 0U) + (point >= 0x10000 ? 1U : 0U);
  out->push_back(static_cast<char>((0xff80U >> tail) | (point >> (6 * tail))));
  for (unsigned left = tail; left > 0; --left) {
    out->push_back(static_cast<char>(0x80U | ((point >> (6 * (left - 1))) & 0x3fU)));
  }
}

// `width` is the size of a code unit: 2 for UTF-16, 4 for UTF-32.
Result<std::string> from_wide_text(std::string_view bytes, std::size_t width, bool is_big_endian) {
  // Tools such as `echo >>` append a line end of single bytes.
  while (bytes.size() % width != 0 && " \t\r\n"sv.find(bytes.back()) != bytes.npos)
    bytes.remove_suffix(1);
  std::string text;
  const auto unit = [&](std::size_t at) {
    char32_t value = 0;
    for (std::size_t i = 0; i < width; ++i) {
      const char byte = bytes[at + (is_big_endian ? i : width - 1 - i)];
      value = (value << 8U) | static_cast<unsigned char>(byte);
    }
    return value;
  };
  const auto damaged = [&] {
    return invalid(fmt::format("{}: invalid UTF-{}; save the file as UTF-8",
                               position_in(text, text.size()).to_string(), 8 * width));
  };
  for (std::size_t at = 0; at < bytes.size(); at += width) {
    if (at + width > bytes.size()) return damaged();
    char32_t point = unit(at);
    if (point > 0x10ffff) return damaged();
    if (point >= 0xd800 && point < 0xe000) {
      at += 2;
      if (width != 2 || point >= 0xdc00 || at + 1 >= bytes.size() || (unit(at) & 0xfc00U) != 0xdc00)
        return damaged();
      point = 0x10000 + ((point - 0xd800) << 10U) + (unit(at) - 0xdc00);
    }
    append_code_point(&text, point);
  }
  return text;
}

bool is_invalid_byte(char32_t rune, std::size_t size_bytes) {
  return rune == 0xfffd && size_bytes == 1;
}

// C0 and C1 controls, line and paragraph separators, and bidirectional overrides.
bool is_control_character(char32_t rune) {
  return rune < 0x20 || (rune >= 0x7f && rune < 0xa0) || (rune >= 0x2028 && rune <= 0x202e) ||
         (rune >= 0x2066 && rune <= 0x2069);
}

}  // namespace

Result<std::string> decode_saved_text(std::string bytes) {
  const std::string_view view = bytes;
  if (view.starts_with("\xff\xfe\0\0"sv)) return from_wide_text(view.substr(4), 4, false);
  if (view.starts_with("\0\0\xfe\xff"sv)) return from_wide_text(view.substr(4), 4, true);
  if (view.starts_with("\xff\xfe")) return from_wide_text(view.substr(2), 2, false);
  if (view.starts_with("\xfe\xff")) return from_wide_text(view.substr(2), 2, true);
  // Without a mark, the encoding shows in the zero bytes of the first ASCII characters.
  if (view.size() >= 4 && view[1] == 0 && view[2] == 0 && (view[0] == 0) != (view[3] == 0))
    return from_wide_text(view, 4, view[0] == 0);
  if (view.size() >= 4 && (view[0] == 0) == (view[2] == 0) && (view[1] == 0) == (view[3] == 0) &&
      (view[0] == 0) != (view[1] == 0)) {
    return from_wide_text(view, 2, view[0] == 0);
  }
  if (view.starts_with("\xef\xbb\xbf")) bytes.erase(0, 3);
  return Result<std::string>(std::move(bytes));
}

std::string TextPosition::to_string() const {
  return fmt::format("line {}, column {}", line, column);
}

TextPosition position_in(std::string_view text, std::size_t offset) {
  TextPosition position;
  for (std::size_t at = 0; at < std::min(offset, text.size()); ++at) {
    if (text[at] == '\n' || (text[at] == '\r' && !text.substr(at).starts_with("\r\n"))) {
      position = {position.line + 1, 1};
    } else if ((static_cast<unsigned char>(text[at]) & 0xc0U) != 0x80) {
      ++position.column;
    }
  }
  return position;
}

std::optional<TextPosition> find_invalid_utf8(std::string_view text) {
  std::size_t size = 0;
  for (std::size_t at = 0; at < text.size(); at += size) {
    const char32_t rune = go::decode_rune(text.substr(at), &size);
    if (is_invalid_byte(rune, size)) return position_in(text, at);
  }
  return std::nullopt;
}

std::string escape_control_characters(std::string_view text) {
  if (std::ranges::all_of(text, [](char c) { return c >= ' ' && c <= '~'; }))
    return std::string(text);
  std::string out;
  std::size_t size = 0;
  for (; !text.empty(); text.remove_prefix(size)) {
    const char32_t rune = go::decode_rune(text, &size);
    if (rune == '\n') {
      out += "\\n";
    } else if (rune == '\r') {
      out += "\\r";
    } else if (rune == '\t') {
      out += "\\t";
    } else if (!is_control_character(rune) && !is_invalid_byte(rune, size)) {
      out += text.substr(0, size);
    } else if (size == 1 && rune != 0x7f) {  // DEL becomes an escape that is valid in JSON.
      out += fmt::format("\\x{:02x}", static_cast<unsigned char>(text[0]));
    } else {
      out += fmt::format("\\u{:04x}", static_cast<unsigned>(rune));
    }
  }
  return out;
}

std::string escape_control_characters_in_lines(std::string_view text) {
  std::string out;
  while (!text.empty()) {
    const std::size_t end = std::min(text.find_first_of("\n\t"), text.size());
    out += escape_control_characters(text.substr(0, end));
    out += text.substr(end, 1);
    text.remove_prefix(std::min(end + 1, text.size()));
  }
  return out;
}

}  // namespace dkron
