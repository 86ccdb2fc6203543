#include "tools/cli/jobs/masked_command.h"

#include <algorithm>
#include <cctype>

#include "domain/model/execution_cause.h"
#include "lib/base/assert.h"

namespace dkron::cli {
namespace {

constexpr std::string_view kCredentialMask = "***";
constexpr std::string_view kCredentialNames[] = {"pass", "pwd",        "secret", "token", "key",
                                                 "auth", "credential", "cookie", "bearer"};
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

bool names_credential(std::string_view name) {
  std::string lower(name);
  for (char& c : lower) c = static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
  return std::ranges::any_of(kCredentialNames,
                             [&](std::string_view one) { return lower.find(one) != lower.npos; });
}

bool looks_random(std::string_view word) {
  const auto is_digit = [](char c) { return c >= '0' && c <= '9'; };
  if (word.size() == kUuidCharacters && word.find_first_not_of("0123456789abcdef-") == word.npos)
    return true;
  const auto is_upper = [](char c) { return c >= 'A' && c <= 'Z'; };
  const bool is_compound = word.find_first_of("-_") != word.npos;
  return word.size() >= kRandomWordCharacters && std::ranges::any_of(word, is_digit) &&
         (!is_compound || std::ranges::any_of(word, is_upper));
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

// Where the credential begins that the word from `start` to `end` introduces, or npos.
std::size_t start_of_credential(std::string_view text, std::size_t start, std::size_t end) {
  const std::string_view word = text.substr(start, end - start);
  const std::size_t next_word = text.find_first_not_of(" \t", end);
  const bool is_bundle = word.starts_with('-') && !word.starts_with("--") && word.ends_with('u');
  if (is_bundle && next_word != end && text.substr(0, start).find("curl") != text.npos &&
      word.find('u') == word.size() - 1)
    return next_word;
  for (const auto& [program, option] : kPasswordOptions) {
    if (!word.starts_with(option) || text.substr(0, start).find(program) == text.npos) continue;
    if (word == option) return text.substr(end).starts_with('=') ? end + 1 : next_word;
    if (option.size() == 2) return start + option.size();
  }
  if (!names_credential(word)) return text.npos;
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
         !value.starts_with(kCredentialMask);
}

}  // namespace

std::string mask_credentials(std::string_view text) {
  const std::string input = model::mask_urls(text);
  const std::string_view rest = input;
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
    const std::size_t value = start_of_credential(rest, start, end);
    if (value >= rest.size() || !needs_mask(rest.substr(value))) {
      const std::string_view word = rest.substr(start, end - start);
      masked += looks_random(word) ? kCredentialMask : word;
    } else {
      masked.append(rest.substr(start, value - start)).append(kCredentialMask);
      // The quote that ends a quoted name is within the part that was just copied.
      if (value > end && rest[end] == quote) quote = 0;
      end = end_of_shell_word(rest, value + (rest[value] == quote ? 1 : 0), quote);
    }
    start = end;
  }
  return masked;
}

}  // namespace dkron::cli
