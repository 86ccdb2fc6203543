#include "domain/model/credentials/masked_text.h"

#include <algorithm>
#include <array>
#include <cctype>

#include "domain/model/execution_cause.h"
#include "lib/base/assert.h"
#include "lib/base/text/ascii.h"

namespace dkron::model {
namespace {

constexpr std::string_view kCredentialNames[] = {"pass",   "pwd",       "secret",     "token",
                                                 "key",    "auth",      "credential", "cookie",
                                                 "bearer", "signature", "session"};
// Options that take a password in widespread clients.
struct PasswordOption {
  std::string_view program;
  std::string_view option;
};
constexpr PasswordOption kPasswordOptions[] = {
    {"curl", "-u"},  {"curl", "--user"}, {"mysql", "-p"},     {"mariadb", "-p"}, {"mongo", "-p"},
    {"login", "-p"}, {"sshpass", "-p"},  {"redis-cli", "-a"}, {"sqlcmd", "-P"},  {"ldap", "-w"}};
// A word of letters and digits that is this long is taken for a key, as in the URL of a webhook.
constexpr std::size_t kRandomWordCharacters = 20;
constexpr std::size_t kUuidCharacters = 36;

bool is_name_character(char c) {
  return std::isalnum(static_cast<unsigned char>(c)) != 0 || c == '_' || c == '-';
}

// `before` is the text that precedes the word.
bool looks_random(std::string_view before, std::string_view word) {
  if (word.size() < kRandomWordCharacters || before.ends_with("sha256:")) return false;
  if (word.size() == kUuidCharacters && word.find_first_not_of("0123456789abcdef-") == word.npos)
    return true;
  const auto count = [word](char first, char last) {
    return std::ranges::count_if(word, [=](char c) { return c >= first && c <= last; });
  };
  const bool has_mixed_case = count('A', 'Z') > 0 && count('a', 'z') > 0;
  const bool is_compound = word.find_first_of("-_") != word.npos;
  if (count('0', '9') > 0) return !is_compound || has_mixed_case;
  // A name in camel case has fewer capitals.
  return has_mixed_case && 4 * count('A', 'Z') > std::ssize(word);
}

bool ends_shell_word(char c) {
  return std::string_view(" \t\n;&|)<>").find(c) != std::string_view::npos;
}

// Where the shell word at `start` ends. `quote` is the quote that is open there, or 0.
std::size_t end_of_shell_word(std::string_view text, std::size_t start, char quote) {
  DK_ASSERT(start <= text.size());
  const char outer = quote;
  for (std::size_t i = start; i < text.size(); ++i) {
    const char c = text[i];
    if (c == '\\') {
      ++i;
    } else if (quote == 0 ? ends_shell_word(c) : c == quote && outer != 0) {
      return i;
    } else if (c == '\'' || c == '"') {
      quote = quote == 0 ? c : quote == c ? '\0' : quote;
    }
  }
  return text.size();
}

// Where each program of kPasswordOptions first appears in a text.
using ProgramOffsets = std::array<std::size_t, std::size(kPasswordOptions)>;

// Where the credential begins that the word from `start` to `end` introduces, or npos.
std::size_t start_of_credential(std::string_view text, std::size_t start, std::size_t end,
                                const ProgramOffsets& programs) {
  static_assert(kPasswordOptions[0].program == "curl");
  const std::string_view word = text.substr(start, end - start);
  const std::size_t next_word = text.find_first_not_of(" \t", end);
  const bool is_bundle = word.starts_with('-') && !word.starts_with("--") && word.ends_with('u');
  if (is_bundle && next_word != end && programs[0] < start && word.find('u') == word.size() - 1)
    return next_word;
  for (std::size_t i = 0; i < programs.size(); ++i) {
    const std::string_view option = kPasswordOptions[i].option;
    if (!word.starts_with(option) || programs[i] >= start) continue;
    if (word == option) return text.substr(end).starts_with('=') ? end + 1 : next_word;
    if (option.size() == 2) return start + option.size();
  }
  const bool is_host =
      text.substr(0, start).ends_with("://") || text.substr(0, start).ends_with('@');
  if (is_host || !names_credential(word)) return text.npos;
  // The name may be quoted, as in JSON.
  const std::size_t sign = text.find_first_not_of("\\\"'", end);
  if (sign != text.npos && (text[sign] == '=' || text[sign] == ':'))
    return text[sign] == '=' ? sign + 1 : text.find_first_not_of(' ', sign + 1);
  const bool takes_next_word = word.starts_with('-') || word == "Bearer";
  return takes_next_word && next_word != end && next_word != text.npos && text[next_word] != '-'
             ? next_word
             : text.npos;
}

// A reference to a variable is no credential, and tells where one comes from.
bool needs_mask(std::string_view value) {
  return !value.starts_with('$') && !value.starts_with("\"$") && !ends_shell_word(value.front()) &&
         !value.starts_with("***");
}

}  // namespace

bool names_credential(std::string_view name) {
  const std::string lower = ascii_lower(name);
  if (lower == "author") return false;
  return std::ranges::any_of(kCredentialNames,
                             [&lower](std::string_view one) { return lower.contains(one); });
}

std::string mask_text(std::string_view text, std::string_view mask) {
  DK_ASSERT(mask.starts_with("***"));
  const std::string input = mask_urls(text, mask);
  const std::string_view rest = input;
  ProgramOffsets programs{};
  for (std::size_t i = 0; i < programs.size(); ++i)
    programs[i] = rest.find(kPasswordOptions[i].program);
  std::string masked;
  char quote = 0;
  for (std::size_t start = 0; start < rest.size();) {
    if (const char c = rest[start]; !is_name_character(c)) {
      if (c == '\'' || c == '"') quote = quote == 0 ? c : quote == c ? '\0' : quote;
      const std::size_t length = c == '\\' ? 2 : 1;
      masked += rest.substr(start, length);
      start += length;
      continue;
    }
    std::size_t end = start;
    while (end < rest.size() && is_name_character(rest[end])) ++end;
    const std::size_t value = start_of_credential(rest, start, end, programs);
    if (value >= rest.size() || !needs_mask(rest.substr(value))) {
      const std::string_view word = rest.substr(start, end - start);
      masked += looks_random(rest.substr(0, start), word) ? mask : word;
    } else {
      masked.append(rest.substr(start, value - start)).append(mask);
      // The quote that ends a quoted name is within the part that was just copied.
      if (value > end && rest[end] == quote) quote = 0;
      // Outside quotes, `Name: value` is a header or YAML, whose value can have several words.
      const bool starts_line = start == 0 || rest[start - 1] == '\n';
      const bool fills_line = quote == 0 && rest.substr(end).starts_with(starts_line ? ":" : ": ");
      end = fills_line ? std::min(rest.find('\n', value), rest.size())
                       : end_of_shell_word(rest, value + (rest[value] == quote ? 1 : 0), quote);
    }
    start = end;
  }
  return masked;
}

// A password can contain any character, so it is taken to end only at the last `@`.
std::string mask_address(std::string_view address, std::string_view mask) {
  const std::size_t at = address.rfind('@');
  const std::size_t scheme = address.find("://");
  const std::size_t start = scheme < at ? scheme + 3 : 0;
  if (at == address.npos) return mask_text(address, mask);
  // Otherwise the `@` belongs to a path or a query.
  const std::string_view user = address.substr(start, at - start);
  if (user.find('/') < user.find(':')) return mask_text(address, mask);
  return mask_text(std::string(address.substr(0, start)).append(mask).append(address.substr(at)),
                   mask);
}

}  // namespace dkron::model
