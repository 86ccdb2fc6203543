#include "lib/process/escaped_forms.h"

#include <algorithm>
#include <array>

#include "lib/base/text/go_text.h"

namespace dkron::process {
namespace {

// The characters for which bash quotes a word.
constexpr std::string_view kShellSpecials = " !\"$&'()*;<>?[\\]^`{|}";

bool is_among(char32_t rune, std::string_view characters) {
  return rune < 0x80 && characters.contains(static_cast<char>(rune));
}

// The letter after the backslash, as in \n, or 0 if the character is not among `controls`.
char escape_letter(char32_t rune, std::string_view controls) {
  constexpr std::string_view kControls = "\a\b\t\n\v\f\r\x1b";
  return is_among(rune, controls) ? "abtnvfrE"[kControls.find(static_cast<char>(rune))] : '\0';
}

struct JsonStyle {
  std::string_view after_backslash = "\"\\";
  std::string_view as_number{};
  bool is_ascii = false;
  std::string_view digits = "0123456789abcdef";
};
constexpr std::array kJsonStyles{JsonStyle{},                            // JavaScript, jq
                                 JsonStyle{.is_ascii = true},            // Python
                                 JsonStyle{.as_number = "<>&"},          // Go, Rails
                                 JsonStyle{.as_number = "<>&='"},        // Gson
                                 JsonStyle{.after_backslash = "\"\\/"},  // json-c
                                 JsonStyle{.after_backslash = "\"\\/", .is_ascii = true},  // PHP
                                 JsonStyle{"\\", "\"<>&'+`", true, "0123456789ABCDEF"}};   // .NET

std::string as_json(std::string_view text, const JsonStyle& style) {
  std::string form;
  const auto add_unit = [&](char32_t unit) {
    form += "\\u";
    for (int shift = 12; shift >= 0; shift -= 4) form += style.digits[unit >> shift & 15];
  };
  for (std::size_t size = 0; !text.empty(); text.remove_prefix(size)) {
    const char32_t rune = go::decode_rune(text, &size);
    if (const char letter = escape_letter(rune, "\b\t\n\f\r"); letter != '\0') {
      form.append({'\\', letter});
    } else if (is_among(rune, style.after_backslash)) {
      form.append({'\\', text.front()});
    } else if (style.is_ascii && rune > 0xffff) {
      add_unit(0xd800 + ((rune - 0x10000) >> 10));
      add_unit(0xdc00 + (rune & 0x3ff));
    } else if (rune < ' ' || (style.is_ascii && rune > '~') || is_among(rune, style.as_number)) {
      add_unit(rune);
    } else {
      form += text.substr(0, size);
    }
  }
  return form;
}

std::string with_backslashes(std::string_view text, std::string_view specials) {
  std::string form;
  for (const char c : text) {
    if (specials.contains(c)) form += '\\';
    form += c;
  }
  return form;
}

// Between $' and ', where bash also escapes bytes above 127 unless its locale is UTF-8.
std::string as_ansi_c(std::string_view text, bool is_ascii) {
  std::string form;
  for (const char c : with_backslashes(text, "'\\")) {
    const auto byte = static_cast<unsigned char>(c);
    if (const char letter = escape_letter(byte, "\a\b\t\n\v\f\r\x1b"); letter != '\0') {
      form.append({'\\', letter});
    } else if (byte < ' ' || byte == 127 || (is_ascii && byte > 127)) {
      form += '\\';
      for (int shift = 6; shift >= 0; shift -= 3)
        form += static_cast<char>('0' + (byte >> shift & 7));
    } else {
      form += c;
    }
  }
  return form;
}

// Between single quotes, as bash and zsh write them.
std::string as_bash_quoted(std::string_view text) {
  std::string form;
  for (const char c : text) c == '\'' ? form += "'\\''" : form += c;
  return form;
}

// The same for dash and BusyBox, which put each run of single quotes between double quotes.
std::string as_ash_quoted(std::string_view text) {
  std::string form;
  bool is_in_run = false;
  for (const char c : text) {
    if ((c == '\'') != is_in_run) form += is_in_run ? "\"'" : "'\"";
    is_in_run = c == '\'';
    form += c;
  }
  return form;
}

// As a file name in the errors of GNU tools, which close the quotes around control characters.
std::string as_gnu_quoted(std::string_view text) {
  std::string form;
  bool is_in_run = false;
  for (const char c : text) {
    const bool is_control = static_cast<unsigned char>(c) < ' ' || c == 127;
    if (is_control != is_in_run && c != '\'') form += is_control ? "'$'" : "''";
    is_in_run = is_control;
    form += is_control ? as_ansi_c({&c, 1}, false) : as_bash_quoted({&c, 1});
  }
  return form;
}

// As bash traces the right side of a comparison in [[ ]].
std::string as_traced_pattern(std::string_view text, bool is_ascii) {
  std::string form;
  for (std::size_t size = 1; !text.empty(); text.remove_prefix(size)) {
    if (!is_ascii) go::decode_rune(text, &size);
    form.append("\\").append(text.substr(0, size));
  }
  return form;
}

// An unquoted variable becomes several words. Bash quotes each of them as it needs, dash none.
std::string as_traced_words(std::string_view text, bool may_quote) {
  std::string form;
  for (const std::string_view word : go::fields(text)) {
    const bool is_quoted =
        may_quote && (word.find_first_of(kShellSpecials) != std::string_view::npos ||
                      word.starts_with('#') || word.starts_with('~'));
    if (!form.empty()) form += ' ';
    form += is_quoted ? "'" + as_bash_quoted(word) + "'" : std::string(word);
  }
  return form;
}

}  // namespace

std::vector<std::string> escaped_forms(std::string_view text) {
  const auto is_plain = [](char c) {
    return go::is_digit(c) || ((c | 32) >= 'a' && (c | 32) <= 'z') || c == '-' || c == '_';
  };
  if (std::ranges::all_of(text, is_plain)) return {as_traced_pattern(text, true)};
  const std::string json = as_json(text, {});
  std::vector<std::string> forms{
      as_bash_quoted(text),
      as_ash_quoted(text),
      as_gnu_quoted(text),
      as_traced_pattern(text, false),
      as_traced_pattern(text, true),
      as_ansi_c(text, false),
      as_ansi_c(text, true),
      with_backslashes(text, "\"$\\`"),                           // export -p
      with_backslashes(text, std::string(kShellSpecials) + ","),  // printf %q
      as_bash_quoted(json),                                       // The trace of curl --json
      as_json(json, {})};                                         // JSON within JSON
  if (text.find_first_of(" \t\n") != std::string_view::npos)
    forms.insert(forms.end(), {as_traced_words(text, true), as_traced_words(text, false)});
  for (const JsonStyle& style : kJsonStyles) forms.push_back(as_json(text, style));
  return forms;
}

}  // namespace dkron::process
