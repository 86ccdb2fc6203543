// The settings and the deadline of one task at a cloud provider. `deadline` is a time of
// system_clock().steady().
#pragma once

#include <functional>
#include <map>
#include <string>

#include "lib/base/clock.h"
#include "lib/base/error.h"
#include "lib/base/time.h"
#include "lib/cloud/throttling.h"

namespace dkron::cloud {

using Parameters = std::map<std::string, std::string, std::less<>>;

// Waits before a throttled request is repeated, or returns false to give up.
using WaitOut = std::function<bool(Backoff&, const Error&)>;

struct Query {
  Parameters parameters;
  Duration deadline{0};
  // Its time does not count towards the deadline. If it is not set, throttling fails the task.
  WaitOut wait_out{};

  // Not below zero.
  Duration time_left() const {
    const Duration left = deadline - system_clock().steady();
    return left > Duration(0) ? left : Duration(0);
  }
  // The value of a key; "" when it is not given.
  std::string_view parameter(std::string_view key) const {
    const auto found = parameters.find(key);
    return found == parameters.end() ? std::string_view() : std::string_view(found->second);
  }
};

}  // namespace dkron::cloud
