// IdleLimit: how long connections to one server can stay idle, and how long they should.
//
// A request fails if the server closes its connection while the request is on its way, because it
// is never resent. So a connection is reused only well before the server's limit. That is the one
// that it has announced, or else the whole seconds for which it has left a connection open.
// A plain value; all times are steady.
#pragma once

#include <optional>
#include <string_view>

#include "lib/base/time.h"

namespace dkron::net {

class IdleLimit {
 public:
  // For the request's way to the server.
  static constexpr Duration kMargin = milliseconds(250);
  // Servers close idle connections after whole seconds, so any allows this much.
  static constexpr Duration kShortest = seconds(1);
  // Longer pauses are not bridged.
  static constexpr Duration kLongest = seconds(30);
  // After the server has closed a connection, no longer idle time is tried for this long.
  static constexpr Duration kTrialBackoff = minutes(10);

  // A connection that has been idle for less than this may be reused.
  Duration reusable_for() const { return announced_.value_or(observed_) - kMargin; }
  // How long to keep a connection for the requests that are likely to come. Zero if there are none,
  // or if the server is not known to allow it.
  Duration keep_for(Duration now) const;
  // How long to keep one connection unused, to see whether the server allows that. Zero: not at
  // all.
  Duration try_for(Duration now) const;

  // With the response's header Keep-Alive.
  void on_response(std::string_view keep_alive, Duration now);
  // A request has opened a connection, although one was last used this long before.
  void on_miss(Duration pause);
  // A request has reused a connection.
  void on_reuse(Duration idle_for, Duration now);
  void on_found_open(Duration idle_for);
  // Of a connection that was idle for longer than every server allows.
  void on_found_closed(Duration idle_for, Duration now);

 private:
  static constexpr Duration kNone{0};

  std::optional<Duration> announced_;
  Duration observed_ = kShortest;
  Duration wanted_ = kShortest;  // The limit that would bridge the latest pause.
  // The same for a pause that connections are bridging, which a rarer one must not displace.
  Duration in_use_ = kShortest;
  Duration in_use_until_{0};
  Duration no_trial_until_{0};
};

}  // namespace dkron::net
