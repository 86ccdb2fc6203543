#include "tools/migrate/source_address.h"

#include <algorithm>

#include "lib/base/text/go_text.h"
#include "lib/codec/json.h"

namespace dkron::migrate {
namespace {

constexpr std::size_t kNowhere = std::string_view::npos;

// After the scheme and the credentials.
std::size_t host_start(std::string_view url) {
  const std::size_t scheme_end = url.find("://");
  const std::size_t start = scheme_end == kNowhere ? 0 : scheme_end + 3;
  const std::size_t at = url.substr(0, url.find('/', start)).rfind('@');
  return at == kNowhere ? start : at + 1;
}

}  // namespace

std::string api_address_of(std::string_view address) {
  address = go::trim_space(address);
  const std::size_t host = host_start(address);
  std::string url(address.substr(0, address.find_first_of("?#", host)));
  url += '/';
  // A prefix may itself be called /v1 or /ui, so a route that is certain comes first.
  for (const std::string_view route : {"/v1/jobs/", "/ui/", "/v1/"}) {
    const std::size_t found = url.rfind(route);
    if (found == kNowhere || found < host) continue;
    url.resize(found);
    break;
  }
  while (url.ends_with('/')) url.pop_back();
  return url;
}

std::optional<std::string> guess_leader_url(std::string_view base_url, std::string_view leader) {
  std::size_t offset = 0;
  const auto member = codec::read_json_value(leader, &offset);
  if (!member || !*member || !(*member)->is(codec::ValueKind::Map)) return std::nullopt;
  std::string ip;
  for (const auto& [key, value] : **member) {
    if (key.text() == "Addr") ip = value.text();
  }
  if (ip.empty() || ip.find_first_not_of("0123456789abcdefABCDEF.:") != kNowhere)
    return std::nullopt;
  if (ip.find(':') != kNowhere) ip = "[" + ip + "]";
  const std::size_t start = host_start(base_url);
  const std::size_t from = base_url.substr(start).starts_with('[') ? base_url.find(']') : start;
  const std::size_t end = std::min(base_url.find_first_of(":/", from), base_url.size());
  return std::string(base_url).replace(start, end - start, ip);
}

}  // namespace dkron::migrate
