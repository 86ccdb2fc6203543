// Reads the paged lists of machines that cloud providers return. Blocking and thread-safe.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "extensions/discovery/query.h"
#include "lib/cloud/cloud.h"

namespace dkron::discovery {

inline constexpr int kCloudPageLimit = 64;  // A longer list fails with TooLarge.

struct AddressPage {
  Addresses addresses;
  std::string next_page;  // The token of the next page; empty on the last one.
};

// Reads pages until the list ends or has kMaxAddresses. The token of the first page is empty.
Result<Addresses> collect_pages(
    const cloud::CloudSession& session,
    const std::function<Result<AddressPage>(const std::string& page)>& fetch);

// Returns nothing if the text is not an IP address.
std::optional<config::HostPort> to_address(std::string_view ip, std::uint16_t port);

}  // namespace dkron::discovery
