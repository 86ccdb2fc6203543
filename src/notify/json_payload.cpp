#include "notify/json_payload.h"

#include <fmt/format.h>

#include <charconv>

#include "base/go_json.h"
#include "base/go_text.h"
#include "notify/value.h"

namespace dkron::notify {
namespace {

constexpr std::uint32_t kReplacementRune = 0xFFFD;

void append_json_rune(std::uint32_t rune, std::string* out) {
  constexpr std::string_view kSpecial = "\"\\\n\r\t";
  constexpr std::string_view kLetters = "\"\\nrt";
  const std::size_t special = rune < 0x80 ? kSpecial.find(static_cast<char>(rune)) : kSpecial.npos;
  if (special != kSpecial.npos) {
    *out += {'\\', kLetters[special]};
  } else {
    *out += rune < 0x20 ? fmt::format("\\u{:04x}", rune) : utf8(rune);
  }
}

// Appends the JSON form of the escape at the start of `text`, and returns its length. Returns 0 if
// there is no escape.
std::size_t append_json_escape(std::string_view text, std::string* out) {
  if (text.size() < 2 || text[0] != '\\') return 0;
  const char letter = text[1];
  if (std::string_view("\"\\/bfnrt").find(letter) != text.npos) {
    *out += text.substr(0, 2);
    return 2;
  }
  if (const std::size_t at = std::string_view("av'").find(letter); at != text.npos) {
    append_json_rune(static_cast<unsigned char>("\a\v'"[at]), out);
    return 2;
  }
  const std::size_t digits = letter == 'x' ? 2 : letter == 'u' ? 4 : letter == 'U' ? 8 : 0;
  if (digits == 0 || text.size() < 2 + digits) return 0;
  std::uint32_t rune = 0;
  const char* end = text.data() + 2 + digits;
  if (std::from_chars(text.data() + 2, end, rune, 16).ptr != end) return 0;
  if (letter == 'u') {
    *out += text.substr(0, 2 + digits);
  } else {
    append_json_rune(letter == 'x' && rune >= 0x80 ? kReplacementRune : rune, out);
  }
  return 2 + digits;
}

// Appends the first character or escape of `text` as part of a string, and returns its length.
std::size_t append_string_unit(std::string_view text, bool keeps_escapes, std::string* out) {
  std::size_t size = keeps_escapes ? append_json_escape(text, out) : 0;
  if (size == 0) append_json_rune(go::decode_rune(text, &size), out);
  return size;
}

// Appends text whose quotes open and close strings. Returns whether it ends inside a string.
bool append_json_source(std::string_view text, bool is_in_string, std::string* out) {
  while (!text.empty()) {
    if (text[0] == '"') is_in_string = !is_in_string;
    if (text[0] == '"' || !is_in_string) {
      *out += text[0];
      text.remove_prefix(1);
    } else {
      text.remove_prefix(append_string_unit(text, true, out));
    }
  }
  return is_in_string;
}

// An object that starts with a key counts even if it has a flaw, such as a trailing comma, since
// many receivers accept it. Other text that starts with a bracket is often prose: "[job] failed".
bool is_json_payload(std::string_view text) {
  text = go::trim_space(text);
  if (text.starts_with('{') && go::trim_space(text.substr(1)).starts_with('"')) return true;
  if (!text.starts_with('[')) return false;
  std::size_t end = 0;
  return !go::json_error(text, &end) && end == text.size();
}

}  // namespace

std::optional<std::string> escape_json_payload(std::string_view rendered,
                                               const std::vector<Insertion>& insertions) {
  std::string json;
  std::size_t position = 0;
  bool is_in_string = false;
  for (const Insertion& insertion : insertions) {
    is_in_string = append_json_source(rendered.substr(position, insertion.offset - position),
                                      is_in_string, &json);
    std::string_view text = rendered.substr(insertion.offset, insertion.size);
    position = insertion.offset + insertion.size;
    if (is_in_string) {
      while (!text.empty())
        text.remove_prefix(append_string_unit(text, insertion.is_escaped, &json));
    } else if (insertion.is_escaped) {
      append_json_source(text, false, &json);
    } else {
      json += text;
    }
  }
  append_json_source(rendered.substr(position), is_in_string, &json);
  if (!is_json_payload(json)) return std::nullopt;
  return json;
}

}  // namespace dkron::notify
