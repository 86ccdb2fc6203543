// The value of --api-addr: the addresses of one or more servers, separated by commas.
//
// Pure functions.
#pragma once

#include <cstddef>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "lib/base/error.h"

namespace dkron::cli {

inline constexpr std::size_t kApiAddressLimit = 16;

// The base URL of each item, without a final slash. An item is "http://host:port", "host:port" or
// ":port"; the defaults are http and 127.0.0.1. There is always at least one, and an empty item
// stays empty.
std::vector<std::string> split_api_addresses(std::string_view text);

// Refuses an empty item, and more than kApiAddressLimit items.
Result<void> check_api_addresses(std::span<const std::string> base_urls);

// The form of a base URL that can be printed.
std::string without_credentials(std::string base_url);

// The port that is used because the URL names none. Empty if it names one.
std::string_view implied_port(const std::string& base_url);

}  // namespace dkron::cli
