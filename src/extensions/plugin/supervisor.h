// Supervisor: keeps one plugin running and takes calls to it. Lives on the plugin's thread.
//
// 1. The process starts with the first call. If it exits, breaks the protocol or stops responding,
//    its calls fail with the reason, and it is restarted with backoff.
// 2. Calls wait for the first restart. While later ones are pending, they fail at once.
// 3. Plugins have no way to stop one call. After a timeout or a cancellation, the process is
//    therefore killed as soon as it has no other call. This does not count as a failure.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "extensions/plugin/call.h"
#include "extensions/plugin/child.h"
#include "extensions/plugin/discovery.h"
#include "extensions/plugin/session.h"
#include "extensions/plugin/status.h"

namespace dkron::plugin {

class Supervisor {
 public:
  static constexpr std::size_t kCallLimit = 4'096;
  static constexpr Duration kStartTimeout = seconds(60);
  static constexpr Duration kPingInterval = seconds(10);
  static constexpr Duration kPingTimeout = seconds(30);
  static constexpr Duration kQuitTimeout = seconds(2);
  static constexpr Duration kFirstBackoff = seconds(1);
  static constexpr Duration kLongestBackoff = seconds(60);

  Supervisor(net::Loop& loop, PluginFile file, std::function<void(const Status&)> publish);

  void call(CallId id, Call call);
  void cancel(CallId id, const Error& reason);
  // Ends the calls and the process, and then stops the loop. No call may follow.
  void stop();

 private:
  enum class Phase { Idle, Starting, Running, Ending, Backoff, Stopping };
  struct Pending {
    Call call;
    std::unique_ptr<Timer> timer;
    bool is_sent = false;
  };

  void start_process();
  void on_first_line(const std::string& line);
  void on_alive();
  void on_broken(const Error& error);
  void on_exit(const std::string& status);
  void on_reply(CallId id, Result<Reply> reply);
  void send(CallId id);
  void finish(CallId id, Result<Reply> reply);
  void kill_if_only_abandoned_calls_remain(CallId ending);
  // Ends the process after `delay`. Without a reason, that is not a failure.
  void end_after(Duration delay, std::optional<std::string> reason);
  void end_process();
  void back_off(const std::string& reason);
  void set_state(Status::State state);
  std::string about(const std::string& text) const;

  net::Loop& loop_;
  const PluginFile file_;
  const std::function<void(const Status&)> publish_;
  Status status_;
  LogForwarder log_;
  Phase phase_ = Phase::Idle;
  std::unique_ptr<Timer> timer_;  // For whatever ends the phase, and for pings.
  std::optional<std::string> end_reason_;
  bool awaits_exit_status_ = false;  // It would be a better reason than `end_reason_`.
  bool has_abandoned_calls_ = false;
  Duration backoff_{0};
  Duration started_at_{0};
  std::map<CallId, Pending> calls_;
  std::optional<Child> child_;
  std::unique_ptr<Session> session_;
};

}  // namespace dkron::plugin
