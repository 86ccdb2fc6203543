// Opens the datagram socket for a StatsD address. Blocks while it resolves a name. Thread-safe.
#pragma once

#include <string>
#include <string_view>

#include "lib/base/error.h"
#include "lib/base/file.h"

namespace dkron::telemetry {

// `unix:///path` or `unixgram:///path`.
bool is_unix_address(std::string_view address);

// Any other address is `host:port` or `udp://host:port`, and the port defaults to 8125.
Result<UniqueFd> open_statsd_socket(const std::string& address);

}  // namespace dkron::telemetry
