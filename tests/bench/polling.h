// Reading a server's state through the API, and waiting for a state or a time.
#pragma once

#include <boost/json.hpp>
#include <cstdint>
#include <functional>
#include <string>

#include "server_process.h"

namespace dkron::bench {

// The first value of the field `name` in the response, without quotes. Empty if there is none.
std::string fetch_field(const ServerProcess& server, const std::string& path,
                        const std::string& name);

// Empty if the request fails.
boost::json::array fetch_list(const ServerProcess& server, const std::string& path);

// Polls until the condition holds and returns the seconds that took. A timeout is fatal.
double wait_until(const std::string& what, double timeout_s, double interval_s,
                  const std::function<bool()>& condition);

// The same, but a timeout only returns false.
bool try_wait_until(double timeout_s, double interval_s, const std::function<bool()>& condition);

// A restarted server leads before it has loaded all of its jobs.
void wait_until_ready(const ServerProcess& server);

// A count that is polled, and the Unix time at which it last changed.
struct Progress {
  double count = 0;
  double changed_at = now_seconds();

  void update(double new_count);
  double quiet_seconds() const { return now_seconds() - changed_at; }
};

void wait_until_time(double unix_seconds);

// The first whole Unix second that is at least `lead_s` away.
std::int64_t whole_second_in(double lead_s);

}  // namespace dkron::bench
