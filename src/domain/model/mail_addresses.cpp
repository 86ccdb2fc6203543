#include "domain/model/mail_addresses.h"

#include <algorithm>
#include <optional>

#include "lib/base/text/ascii.h"
#include "lib/base/text/go_text.h"

namespace dkron::model {
namespace {

// Separators do not count between quotes or parentheses, provided that these are closed.
std::vector<std::string_view> split_mail_entries(std::string_view text) {
  const std::size_t last_quote = text.rfind('"');
  const std::size_t last_parenthesis = text.rfind(')');
  std::vector<std::string_view> entries;
  std::size_t start = 0;
  char closer = '\0';
  for (std::size_t i = 0; i < text.size(); ++i) {
    const char c = text[i];
    if (closer != '\0') {
      if (c == '\\') ++i;
      if (c == closer) closer = '\0';
    } else if (c == '"' && i < last_quote) {
      closer = '"';
    } else if (c == '(' && last_parenthesis != text.npos && i < last_parenthesis) {
      closer = ')';
    } else if (c == ',' || c == ';' || c == '\n') {
      entries.push_back(text.substr(start, i - start));
      start = i + 1;
    }
  }
  entries.push_back(text.substr(start));
  return entries;
}

std::optional<MailAddress> make_mail_address(std::string name, std::string_view address) {
  constexpr std::string_view kScheme = "mailto:";
  address = go::trim_space(address);
  if (ascii_lower(address.substr(0, kScheme.size())) == kScheme)
    address.remove_prefix(kScheme.size());
  const std::size_t at = address.find('@');
  const bool has_forbidden = std::ranges::any_of(address, [](char c) {
    return static_cast<unsigned char>(c) <= ' ' ||
           std::string_view("<>(),;\x7f").find(c) != std::string_view::npos;
  });
  if (has_forbidden || at == 0 || at == address.npos || at != address.rfind('@') ||
      at + 1 == address.size() || address.find('"', at) != address.npos)
    return std::nullopt;
  return MailAddress{std::move(name), std::string(address)};
}

std::string unquoted_mail_name(std::string_view text) {
  text = go::trim_space(text);
  if (text.size() < 2 || !text.starts_with('"') || !text.ends_with('"')) return std::string(text);
  std::string name;
  for (std::size_t i = 1; i + 1 < text.size(); ++i) {
    if (text[i] == '\\' && i + 2 < text.size()) ++i;
    name += text[i];
  }
  return name;
}

// The forms with a name. Text after the address is a comment, unless it holds another address.
std::optional<MailAddress> parse_named_address(std::string_view entry) {
  if (const std::size_t open = entry.rfind('<'); open != entry.npos) {
    const std::size_t close = entry.find('>', open);
    if (close == entry.npos || entry.find('@', close) != entry.npos) return std::nullopt;
    return make_mail_address(unquoted_mail_name(entry.substr(0, open)),
                             entry.substr(open + 1, close - open - 1));
  }
  const std::size_t open = entry.find('(');
  if (open == entry.npos || !entry.ends_with(')')) return std::nullopt;
  return make_mail_address(std::string(entry.substr(open + 1, entry.size() - open - 2)),
                           entry.substr(0, open));
}

// Appends nothing and returns false if the entry is not made of addresses.
bool add_mail_entry(std::string_view entry, std::vector<MailAddress>* addresses) {
  if (auto named = parse_named_address(entry)) {
    addresses->push_back(std::move(*named));
    return true;
  }
  const std::size_t count = addresses->size();
  for (const std::string_view word : go::fields(entry)) {
    auto plain = make_mail_address("", word);
    if (!plain) {
      addresses->resize(count);
      return false;
    }
    addresses->push_back(std::move(*plain));
  }
  return true;
}

}  // namespace

MailAddresses parse_mail_addresses(std::string_view text) {
  MailAddresses result;
  for (std::string_view entry : split_mail_entries(text)) {
    entry = go::trim_space(entry);
    // `A <a@b> C <c@d>` lacks a separator.
    for (std::size_t end = entry.find("> ");
         end != entry.npos && entry.ends_with('>') && !entry.starts_with('"');
         end = entry.find("> ")) {
      if (!add_mail_entry(entry.substr(0, end + 1), &result.valid)) break;
      entry = go::trim_space(entry.substr(end + 1));
    }
    if (!add_mail_entry(entry, &result.valid)) result.invalid.emplace_back(entry);
  }
  return result;
}

}  // namespace dkron::model
