// ConnectionLease: for how long the connections to one server may be used.
//
// A change to DNS or to the trusted certificates must take effect within kLifetime. Replacing every
// connection that often would cost a handshake for each. So one is replaced early, and if the new
// one reaches the same address, it renews the others. One thread.
#pragma once

#include <algorithm>
#include <string>

#include "lib/base/time.h"

namespace dkron::net {

class ConnectionLease {
 public:
  static constexpr Duration kLifetime = seconds(30);
  static constexpr Duration kRenewAfter = seconds(20);
  // So that a load balancer can still move the requests to new servers behind its address.
  static constexpr Duration kLongestLifetime = minutes(5);

  // `address` is the peer's, in any form. Empty if it is unknown, or that of a proxy.
  Duration end_of(const std::string& address, Duration opened_at) const {
    if (address.empty() || address != address_) return opened_at + kLifetime;
    return std::min(std::max(opened_at, confirmed_at_) + kLifetime, opened_at + kLongestLifetime);
  }

  // A new connection has had a response.
  void confirm(const std::string& address, Duration opened_at) {
    if (opened_at < confirmed_at_) return;
    address_ = address;
    confirmed_at_ = opened_at;
  }

  // Whether the next request should get a new connection. True once for each period.
  bool begin_renewal(Duration now) {
    if (address_.empty() || now - std::max(confirmed_at_, tried_at_) < kRenewAfter) return false;
    tried_at_ = now;
    return true;
  }

 private:
  std::string address_;
  Duration confirmed_at_ = Duration::min();
  Duration tried_at_ = Duration::min();
};

}  // namespace dkron::net
