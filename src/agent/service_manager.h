// ServiceManager: reports the state of this node to systemd, with the protocol of sd_notify(3).
//
// Without NOTIFY_SOCKET it sends nothing. Only a timer of the main loop feeds the watchdog, so a
// loop that hangs gets the node restarted. Work that is expected to block that loop suspends the
// watchdog. It starts no thread, because the reaper is forked later. Main thread.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "lib/base/file.h"
#include "lib/base/task_loop.h"

namespace dkron::agent {

class ServiceManager {
 public:
  // Takes systemd's variables out of the environment, so that no child process inherits them.
  ServiceManager();
  // Puts them back, for the program that replaces this one.
  void restore_environment() const;
  bool is_present() const { return socket_.is_open(); }

  void starting();
  // Completes `systemctl start`.
  void ready(const std::string& status);
  // Reports that the node is ready, and then its status and liveness until detach().
  void attach(TaskLoop& loop, std::function<std::string()> status);
  void detach();
  // Until the loop runs again. `status` says what the node does meanwhile.
  void suspend_watchdog(const std::string& status);

  void reloading();
  // Makes the current reload fail. It has no effect outside a reload.
  void reject_reload(const Error& error);
  void reloaded();
  bool has_reload_failed() const { return !reload_error_.empty(); }

  // Keeps systemd from ending the drain early. A `drain_timeout` of 0 means no limit.
  void stopping(Duration drain_timeout);
  void failed(const Error& error);

 private:
  void tick();
  std::string status_line(const std::string& status) const;
  std::string variable(const char* name) const;
  bool send(const std::string& message, int flags = 0) const;

  std::map<std::string, std::string> variables_;
  UniqueFd socket_;
  Duration watchdog_{};  // 0: none.
  bool is_suspended_ = false;
  bool is_reloading_ = false;
  std::string reload_error_;             // Of the latest reload.
  std::optional<Duration> drain_until_;  // Steady time. Set once the node is stopping.
  std::function<std::string()> status_;
  std::unique_ptr<Timer> timer_;
};

}  // namespace dkron::agent
