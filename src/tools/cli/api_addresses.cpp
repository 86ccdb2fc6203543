#include "tools/cli/api_addresses.h"

#include <algorithm>

#include "lib/base/text/go_text.h"

namespace dkron::cli {
namespace {

constexpr std::size_t kNotFound = std::string_view::npos;

std::string_view after_scheme(std::string_view url) {
  const std::size_t scheme_end = url.find("://");
  return scheme_end == kNotFound ? url : url.substr(scheme_end + 3);
}

// True for "user:pass": a colon that no port follows, so the text is not an address yet.
bool ends_inside_password(std::string_view item) {
  const std::string_view authority = after_scheme(go::trim_space(item));
  const std::size_t colon = authority.find(':');
  if (colon == kNotFound || authority.find_first_of("@/[") != kNotFound) return false;
  return !std::ranges::all_of(authority.substr(colon + 1), go::is_digit);
}

std::size_t find_item_end(std::string_view text) {
  const std::size_t comma = text.find(',');
  if (comma == kNotFound || !ends_inside_password(text.substr(0, comma))) return comma;
  const std::size_t at = text.find_first_of("@/", comma);
  return at != kNotFound && text[at] == '@' ? text.find(',', at) : comma;
}

std::string to_base_url(std::string_view item) {
  std::string url(go::trim_space(item));
  if (!url.empty() && url.find("://") == kNotFound)
    url.insert(0, url.starts_with(':') ? "http://127.0.0.1" : "http://");
  while (url.ends_with('/')) url.pop_back();
  return url;
}

}  // namespace

std::vector<std::string> split_api_addresses(std::string_view text) {
  std::vector<std::string> urls;
  while (true) {
    const std::size_t end = find_item_end(text);
    urls.push_back(to_base_url(text.substr(0, end)));
    if (end == kNotFound) return urls;
    text.remove_prefix(end + 1);
  }
}

Result<void> check_api_addresses(std::span<const std::string> base_urls) {
  if (base_urls.size() > kApiAddressLimit) {
    return invalid("too many API addresses: " + std::to_string(base_urls.size()) +
                   " are listed, and the limit is " + std::to_string(kApiAddressLimit));
  }
  if (std::ranges::none_of(base_urls, &std::string::empty)) return {};
  return invalid(
      "an API address is empty: use http://HOST:8080, or several such addresses separated by "
      "commas");
}

std::string without_credentials(std::string base_url) {
  const std::size_t start = base_url.size() - after_scheme(base_url).size();
  if (const std::size_t at = base_url.rfind('@'); at != kNotFound && at >= start)
    base_url.erase(start, at + 1 - start);
  return base_url;
}

std::string_view implied_port(const std::string& base_url) {
  const std::string url = without_credentials(base_url);
  const std::string_view rest = after_scheme(url);
  const std::string_view authority = rest.substr(0, rest.find('/'));
  if (!authority.ends_with(']') && authority.find(':') != kNotFound) return "";
  return url.starts_with("https://") ? "443" : "80";
}

}  // namespace dkron::cli
