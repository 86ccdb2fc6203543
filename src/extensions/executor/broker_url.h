// The parts of a broker's URL: [SCHEME://][USER[:PASSWORD]@]HOST[:PORT][/PATH][?QUERY].
//
// The client libraries never see the URL, so their errors cannot quote its password. Thread-safe.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "lib/base/error.h"

namespace dkron::executor {

struct BrokerUrl {
  std::string scheme;  // In lower case; empty if there is none.
  std::optional<std::string> user;
  std::optional<std::string> password;
  std::string host;        // Without brackets; "localhost" if there is none.
  std::uint16_t port = 0;  // 0 if there is none.
  std::string path;        // Without the first slash.
  std::string query;       // The only part that is not percent-decoded.

  // HOST:PORT, with brackets around an IPv6 address.
  std::string address() const;
};

// Errors do not quote the URL.
Result<BrokerUrl> parse_broker_url(std::string_view text);

}  // namespace dkron::executor
