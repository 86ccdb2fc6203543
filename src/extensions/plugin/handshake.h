// The first line that a go-plugin process prints, which says where it listens:
//
//   CORE VERSION|APPLICATION VERSION|NETWORK|ADDRESS|PROTOCOL|CERTIFICATE
//
// Pure function.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "extensions/plugin/discovery.h"
#include "lib/base/error.h"

namespace dkron::plugin {

struct Endpoint {
  std::string address;     // A socket's path, or an IPv4 loopback address.
  std::uint16_t port = 0;  // 0: `address` is a path.
};

// Fails unless the line offers the protocol that plugins of this kind use.
Result<Endpoint> parse_handshake(std::string_view line, Kind kind);

}  // namespace dkron::plugin
