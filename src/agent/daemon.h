// Daemon: one dkron process: a server (state, schedule, API) or an agent (runs only), built, wired
// and taken down in the right order.
//
// The composition root: the only place besides cli/ that knows the concrete types of all folders.
// Lives on the main loop's thread, which its caller runs.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "agent/service_manager.h"
#include "coordination/cluster/stop.h"
#include "coordination/recover/online/transition.h"
#include "domain/config/config.h"
#include "lib/base/error.h"
#include "lib/net/loop.h"
#include "lib/process/reaper.h"

namespace dkron::agent {

// The ports that the system chose for a setting of 0. The next daemon of the process keeps them.
struct ChosenPorts {
  std::uint16_t http = 0;
  std::uint16_t rpc = 0;
};

struct DaemonOptions {
  config::Config config;
  const process::Reaper* reaper = nullptr;  // Outlives the daemon.
  ServiceManager* service = nullptr;        // Outlives the daemon.
  std::vector<std::string> command_line;    // Shown in /debug/vars, secrets masked.
  std::function<void(Error)> on_fatal;      // The node can no longer work; called on the loop.
  // The parent of all runs is gone, see process/reaper.h: this program has to begin anew.
  std::function<void()> on_reaper_lost;
  // Its work is done, and another kind of daemon is to be started in its place; see start().
  std::function<void(recover::Transition)> on_replaced;
  // The node was asked over the network to leave for good: stop(Stop::Leave) is due.
  std::function<void()> on_leave;
  // A signal has come while it leaves.
  std::function<bool()> is_urged;
  std::function<std::map<std::string, std::string>()> settings;  // See config::Loaded::values.
  recover::Transition transition{};  // That the previous daemon of this process asked for.
  std::shared_ptr<ChosenPorts> ports = std::make_shared<ChosenPorts>();
  std::string transition_error{};    // Set by start(): why that failed.
  Path config_file{};                // Empty: none.
  // The cluster has revoked this node, which can therefore no longer ask to leave.
  std::function<void()> on_removed{};
};

class Daemon {
 public:
  // Opens the data directory, joins the others and listens; returns when requests can be answered.
  // Errors say what to do, or nothing when the log has; nothing is left running then.
  static Result<std::unique_ptr<Daemon>> start(net::Loop& loop, DaemonOptions options);
  virtual ~Daemon() = default;

  using Stop = cluster::Stop;
  // Hands leadership over, stops launching, refuses new commands, waits for runs on this node up to
  // config.drain_timeout, then closes. `stopped` tells how many runs are left (they are watched
  // again by the next start).
  virtual void stop(Stop how, std::function<void(std::size_t runs_left)> stopped) = 0;
  // Writes the metrics of the moment, in Prometheus' text form, to the log's stream.
  virtual void dump_metrics() = 0;
  // One line for `systemctl status`.
  virtual std::string status() const = 0;
  // Takes over the settings that may change while running (tags, certificates). After an error all
  // are as they were.
  virtual Result<void> reload(const config::Config& config) = 0;
};

std::string_view version();

}  // namespace dkron::agent
