// Blocking connections to those who take outputs: worker threads only. Nothing waits longer than
// kLimit at a time.
#pragma once

#include <string>
#include <string_view>

#include "lib/base/file.h"
#include "lib/base/time.h"

namespace dkron::processor {

inline constexpr Duration kSocketLimit = seconds(3);

// `tcp://host:port`, `udp://host:port`, or `unix:///path`, whose kind is found out.
Result<UniqueFd> connect_to(const std::string& address);
bool is_socket_address(std::string_view address);  // Whether it has one of these forms.
// Adds the port to a TCP or UDP address that has none.
std::string with_default_port(std::string address, std::string_view port);
Result<void> send_all(int fd, std::string_view bytes, const std::string& address);

}  // namespace dkron::processor
