#include "extensions/notify/json_payload.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>

#include "lib/base/text/go_json.h"
#include "lib/base/text/go_text.h"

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

void append_string_content(std::string_view text, bool keeps_escapes, std::string* out) {
  while (!text.empty()) text.remove_prefix(append_string_unit(text, keeps_escapes, out));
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

// Whether the text starts with brackets and then a string.
bool starts_like_json(std::string_view text) {
  const std::size_t first = text.find_first_not_of("[{ \t\r\n");
  return first != text.npos && text[first] == '"' && text.find_first_of("[{") < first;
}

// The text from the first form field that holds JSON to the end. Empty if there is none.
std::string_view find_json_field(std::string_view form) {
  form = go::trim_space(form);
  const std::size_t end = std::min(form.find_first_of("\"{< \t\r\n"), form.size());
  const std::size_t equals = form.substr(0, end).rfind('=');
  if (equals == form.npos || equals == 0 || !starts_like_json(form.substr(equals + 1))) return {};
  return form.substr(equals + 1);
}

class PayloadWriter {
 public:
  explicit PayloadWriter(bool is_form) : is_form_(is_form) {}

  // The text around the insertions is the template's. Its quotes open and close strings, unless
  // all of it lies within one.
  void write(std::string_view text, const std::vector<Insertion>& insertions) {
    const bool is_within_string = is_in_string_;
    const auto write_own_text = [&](std::string_view own) {
      skeleton_ += own;
      if (is_within_string) return append_string_content(own, true, &payload_);
      is_in_string_ = append_json_source(own, is_in_string_, &payload_);
    };
    std::size_t position = 0;
    for (const Insertion& insertion : insertions) {
      write_own_text(text.substr(position, insertion.offset - position));
      const std::string_view inserted = text.substr(insertion.offset, insertion.size);
      if (insertion.verbs != nullptr) {
        write(inserted, *insertion.verbs);  // Verbs have no verbs, so this recurses once.
      } else {
        write_value(inserted, insertion);
      }
      position = insertion.offset + insertion.size;
    }
    write_own_text(text.substr(position));
  }

  const std::string& payload() const { return payload_; }
  const std::string& skeleton() const { return skeleton_; }  // The payload without its values.

 private:
  void write_value(std::string_view text, const Insertion& insertion) {
    std::string json;
    if (is_in_string_) {
      append_string_content(text, insertion.is_escaped, &json);
    } else if (insertion.is_escaped) {
      append_json_source(text, false, &json);
    } else {
      json = text;
    }
    const bool encodes = is_form_ && !insertion.is_url_encoded;
    for (const char c : json) {
      if (encodes && (c == '&' || c == '+' || c == '%')) {
        payload_ += fmt::format("%{:02X}", static_cast<unsigned char>(c));
      } else {
        payload_ += c;
      }
    }
  }

  bool is_form_;
  bool is_in_string_ = false;
  std::string payload_;
  std::string skeleton_;
};

}  // namespace

std::optional<std::string> escape_json_payload(std::string_view rendered,
                                               const std::vector<Insertion>& insertions) {
  PayloadWriter json(false);
  json.write(rendered, insertions);
  if (is_json_payload(json.payload())) return json.payload();
  if (find_json_field(json.skeleton()).empty()) return std::nullopt;
  PayloadWriter form(true);
  form.write(rendered, insertions);
  return form.payload();
}

std::optional<std::string> find_json_payload_error(std::string_view payload) {
  const bool is_form = !starts_like_json(payload);
  const std::string_view json = go::trim_space(is_form ? find_json_field(payload) : payload);
  if (json.empty()) return std::nullopt;
  std::size_t end = 0;
  if (auto error = go::json_error(json, &end)) return error;
  // Some receivers take one value per line.
  const std::string_view rest = json.substr(end);
  if (rest.empty() || (is_form ? rest[0] == '&' : starts_like_json(rest))) return std::nullopt;
  return "unexpected text after the JSON value";
}

}  // namespace dkron::notify
