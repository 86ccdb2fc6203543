#include "domain/config/interfaces.h"

#include <arpa/inet.h>
#include <ifaddrs.h>
#include <net/if.h>
#include <netinet/in.h>

#include <algorithm>
#include <charconv>
#include <cstring>
#include <fstream>
#include <memory>
#include <sstream>

namespace dkron::config {
namespace {

struct Block {
  std::string_view rfc;
  std::string_view network;
};
constexpr Block kBlocks[] = {
    {"1918", "10.0.0.0/8"},     {"1918", "172.16.0.0/12"},  {"1918", "192.168.0.0/16"},
    {"3927", "169.254.0.0/16"}, {"4193", "fc00::/7"},       {"4291", "::/127"},
    {"4291", "fe80::/10"},      {"4291", "ff00::/8"},       {"6598", "100.64.0.0/10"},
    {"6890", "0.0.0.0/8"},      {"6890", "10.0.0.0/8"},     {"6890", "100.64.0.0/10"},
    {"6890", "127.0.0.0/8"},    {"6890", "169.254.0.0/16"}, {"6890", "172.16.0.0/12"},
    {"6890", "192.0.0.0/24"},   {"6890", "192.0.2.0/24"},   {"6890", "192.88.99.0/24"},
    {"6890", "192.168.0.0/16"}, {"6890", "198.18.0.0/15"},  {"6890", "198.51.100.0/24"},
    {"6890", "203.0.113.0/24"}, {"6890", "240.0.0.0/4"},    {"6890", "::/127"},
    {"6890", "64:ff9b::/96"},   {"6890", "::ffff:0:0/96"},  {"6890", "100::/64"},
    {"6890", "2001::/23"},      {"6890", "2001:db8::/32"},  {"6890", "2002::/16"},
    {"6890", "fc00::/7"},       {"6890", "fe80::/10"},
};

std::optional<IpAddress> read_ip(const sockaddr* address) {
  IpAddress ip;
  if (address == nullptr) return std::nullopt;
  if (address->sa_family == AF_INET) {
    sockaddr_in v4{};
    std::memcpy(&v4, address, sizeof v4);
    std::memcpy(ip.bytes.data(), &v4.sin_addr, sizeof v4.sin_addr);
    return ip;
  }
  if (address->sa_family != AF_INET6) return std::nullopt;
  sockaddr_in6 v6{};
  std::memcpy(&v6, address, sizeof v6);
  std::memcpy(ip.bytes.data(), &v6.sin6_addr, sizeof v6.sin6_addr);
  ip.is_v6 = true;
  return ip;
}

std::size_t count_ones(const std::optional<IpAddress>& mask) {
  std::size_t ones = 0;
  if (!mask) return ones;
  while (ones < mask->bits() && (mask->bytes[ones / 8] >> (7 - ones % 8) & 1) != 0) ++ones;
  return ones;
}

std::string default_route_interface() {
  std::ifstream routes("/proc/net/route");
  std::string line;
  std::getline(routes, line);
  while (std::getline(routes, line)) {
    std::istringstream columns(line);
    std::string interface, destination;
    columns >> interface >> destination;
    if (destination == "00000000") return interface;
  }
  return "";
}

}  // namespace

std::optional<IpAddress> IpAddress::parse(const std::string& text) {
  IpAddress ip;
  ip.is_v6 = text.find(':') != text.npos;
  if (::inet_pton(ip.is_v6 ? AF_INET6 : AF_INET, text.c_str(), ip.bytes.data()) != 1)
    return std::nullopt;
  return ip;
}

std::string IpAddress::text() const {
  char text[INET6_ADDRSTRLEN];
  const char* shown = ::inet_ntop(is_v6 ? AF_INET6 : AF_INET, bytes.data(), text, sizeof text);
  return shown == nullptr ? "" : shown;
}

IpAddress IpAddress::masked(std::size_t prefix) const {
  IpAddress masked = *this;
  for (std::size_t bit = prefix; bit < bits(); ++bit)
    masked.bytes[bit / 8] &= static_cast<std::uint8_t>(~(1U << (7 - bit % 8)));
  return masked;
}

IpAddress IpAddress::plus(std::int64_t number) const {
  IpAddress sum = *this;
  for (std::size_t i = bits() / 8; i-- > 0 && number != 0;) {
    number += sum.bytes[i];
    sum.bytes[i] = static_cast<std::uint8_t>(number & 0xff);
    number >>= 8;
  }
  return sum;
}

bool InterfaceAddress::is_forwardable() const {
  const auto is_in = [this](std::string_view network) { return is_in_network(ip, network); };
  return !is_in("127.0.0.0/8") && !is_in("169.254.0.0/16") && !is_in("224.0.0.0/4") &&
         !is_in("::/127") && !is_in("fe80::/10") && !is_in("ff00::/8");
}

std::vector<InterfaceAddress> interface_addresses() {
  std::vector<InterfaceAddress> found;
  ifaddrs* list = nullptr;
  if (::getifaddrs(&list) != 0) return found;
  const std::unique_ptr<ifaddrs, decltype(&::freeifaddrs)> owner(list, &::freeifaddrs);
  const std::string preferred = default_route_interface();
  for (const ifaddrs* entry = list; entry != nullptr; entry = entry->ifa_next) {
    const auto ip = read_ip(entry->ifa_addr);
    if (!ip) continue;
    found.push_back({entry->ifa_name, *ip, count_ones(read_ip(entry->ifa_netmask)),
                     entry->ifa_flags, entry->ifa_name == preferred});
  }
  return found;
}

bool is_in_network(const IpAddress& ip, std::string_view network) {
  const std::size_t slash = network.find('/');
  const auto base = IpAddress::parse(std::string(network.substr(0, slash)));
  if (!base || base->is_v6 != ip.is_v6) return false;
  std::size_t prefix = ip.bits();
  if (slash != network.npos)
    std::from_chars(network.data() + slash + 1, network.data() + network.size(), prefix);
  return ip.masked(prefix) == base->masked(prefix);
}

std::optional<bool> is_in_rfc(const IpAddress& ip, std::string_view rfc) {
  bool is_known = false;
  for (const Block& block : kBlocks) {
    if (block.rfc != rfc) continue;
    is_known = true;
    if (is_in_network(ip, block.network)) return true;
  }
  return is_known ? std::optional(false) : std::nullopt;
}

}  // namespace dkron::config
