#include "extensions/discovery/address_pages.h"

#include "extensions/discovery/discovery.h"
#include "extensions/discovery/names.h"

namespace dkron::discovery {

Result<Addresses> collect_pages(
    const cloud::CloudSession& session,
    const std::function<Result<AddressPage>(const std::string& page)>& fetch) {
  Addresses found;
  std::string next;
  for (int pages = 0; pages < kCloudPageLimit; ++pages) {
    auto page = fetch(next);
    if (!page) return fail(std::move(page.error()));
    found.insert(found.end(), page->addresses.begin(), page->addresses.end());
    next = std::move(page->next_page);
    if (next.empty() || found.size() >= kMaxAddresses) return found;
  }
  return session.failed(ErrorCode::TooLarge,
                        "the list has more than " + std::to_string(kCloudPageLimit) + " pages");
}

std::optional<config::HostPort> to_address(std::string_view ip, std::uint16_t port) {
  std::string text(ip);
  if (text.find('\0') != text.npos || !is_ip(text)) return std::nullopt;
  return config::HostPort{std::move(text), port};
}

}  // namespace dkron::discovery
