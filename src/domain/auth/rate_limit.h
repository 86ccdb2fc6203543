// Token buckets for failed logins and for audit records. Not thread-safe.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <unordered_map>

#include "lib/base/error.h"
#include "lib/base/time.h"

namespace dkron::auth {

// Allows `burst` events at once, and then one in each `interval`. Times are monotonic.
class RateLimit {
 public:
  RateLimit(int burst, Duration interval) : burst_(burst), interval_(interval) {}

  bool is_exhausted(Duration now) const { return refilled_at_ - now > (burst_ - 1) * interval_; }
  bool is_full(Duration now) const { return refilled_at_ <= now; }
  // False if it is exhausted; the event then does not count.
  bool take(Duration now);

 private:
  int burst_;
  Duration interval_;
  Duration refilled_at_{0};
};

// The failed logins of each client address. An IPv6 client counts by its /64 network.
class LoginLimits {
 public:
  static constexpr int kBurst = 20;
  static constexpr Duration kInterval = seconds(2);
  // Addresses beyond this number share one limit.
  static constexpr std::size_t kAddressLimit = 10'000;

  RateLimit& of(std::string_view host, Duration now);
  bool is_exhausted(std::string_view host, Duration now) const;

 private:
  std::unordered_map<std::string, RateLimit> limits_;
  RateLimit overflow_{kBurst, kInterval};
  Duration swept_at_{0};
};

Error too_many_failures();

// "10.0.0.1" of "10.0.0.1:51234", and "[::1]" of "[::1]:51234".
std::string_view host_of(std::string_view address);

}  // namespace dkron::auth
