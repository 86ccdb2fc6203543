// The addresses of this machine's network interfaces, for address templates.
//
// Reading them blocks for a moment (kernel and /proc); everything else is plain values.
// Thread-safe.
#pragma once

#include <array>
#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace dkron::config {

struct IpAddress {
  std::array<std::uint8_t, 16> bytes{};  // IPv4: the first four.
  bool is_v6 = false;

  static std::optional<IpAddress> parse(const std::string& text);
  std::string text() const;
  std::size_t bits() const { return is_v6 ? 128 : 32; }
  // The first `prefix` bits of this, zeros behind them.
  IpAddress masked(std::size_t prefix) const;
  IpAddress plus(std::int64_t number) const;
  auto operator<=>(const IpAddress&) const = default;
};

struct InterfaceAddress {
  std::string interface;
  IpAddress ip;
  std::size_t prefix = 0;   // Bits of the network.
  unsigned flags = 0;       // IFF_UP and the like.
  bool is_default = false;  // The default route leads over this interface.

  bool is_forwardable() const;  // Not a loopback or link-local address, nor one of a group.
};

std::vector<InterfaceAddress> interface_addresses();

// "10.0.0.0/8"
bool is_in_network(const IpAddress& ip, std::string_view network);
// Whether an RFC sets the block of this address aside: 1918, 3927, 4193, 4291, 6598 or 6890.
// Nullopt: another RFC.
std::optional<bool> is_in_rfc(const IpAddress& ip, std::string_view rfc);

}  // namespace dkron::config
