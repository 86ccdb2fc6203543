#include "domain/auth/rate_limit.h"

#include <arpa/inet.h>

#include <algorithm>

namespace dkron::auth {
namespace {

std::string network_of(std::string_view host) {
  in6_addr address{};
  if (host.size() < 2 || host.front() != '[' ||
      inet_pton(AF_INET6, std::string(host.substr(1, host.size() - 2)).c_str(), &address) != 1)
    return std::string(host);
  return "[" + std::string(reinterpret_cast<const char*>(&address), sizeof address / 2);
}

}  // namespace

bool RateLimit::take(Duration now) {
  if (is_exhausted(now)) return false;
  refilled_at_ = std::max(refilled_at_, now) + interval_;
  return true;
}

RateLimit& LoginLimits::of(std::string_view host, Duration now) {
  if (now - swept_at_ >= kInterval) {
    std::erase_if(limits_, [now](const auto& entry) { return entry.second.is_full(now); });
    swept_at_ = now;
  }
  const std::string network = network_of(host);
  if (limits_.size() >= kAddressLimit && !limits_.contains(network)) return overflow_;
  return limits_.try_emplace(network, kBurst, kInterval).first->second;
}

bool LoginLimits::is_exhausted(std::string_view host, Duration now) const {
  if (limits_.empty()) return false;
  const auto found = limits_.find(network_of(host));
  if (found != limits_.end()) return found->second.is_exhausted(now);
  return limits_.size() >= kAddressLimit && overflow_.is_exhausted(now);
}

Error too_many_failures() {
  return {ErrorCode::RateLimited, "too many failed logins from this address; try again shortly"};
}

std::string_view host_of(std::string_view address) {
  return address.ends_with(']') ? address : address.substr(0, address.rfind(':'));
}

}  // namespace dkron::auth
