// Waiting for a service that limits the rate of its requests.
#pragma once

#include <string_view>

#include "lib/base/time.h"
#include "lib/net/http/http.h"

namespace dkron::cloud {

// The waits between the tries of one request. They double, and each is lengthened at random by up
// to a half, so that clients that were refused together do not return together. For one thread.
class Backoff {
 public:
  explicit Backoff(Duration longest = seconds(10)) : longest_(longest) {}

  // The next wait is at least what Retry-After says, if the response has that header.
  void obey(const net::Headers& response_headers);
  Duration next();
  // The sum of the waits so far.
  Duration total() const { return total_; }

 private:
  Duration longest_;
  Duration step_ = milliseconds(100);
  Duration requested_{0};
  Duration total_{0};
};

// Whether a refusal means "not so fast". AWS and Google often say so with status 400, 403 or 503,
// and ECS wraps the throttling of the services that it calls in errors of its own.
bool is_throttling(int status, std::string_view error_text);

}  // namespace dkron::cloud
