// AgentDaemon: a node that only runs: no state, no API; it answers its leader's orders.
//
// Lives on the main loop's thread.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "agent/core.h"
#include "roles/node/node_calls.h"

namespace dkron::agent {

class AgentDaemon final : public Daemon {
 public:
  AgentDaemon(net::Loop& loop, DaemonOptions options, Addresses addresses)
      : core_(loop, std::move(options), std::move(addresses)), alone_timer_(loop.make_timer()) {}
  ~AgentDaemon() override { core_.stop_workers(); }

  Result<void> open();
  void stop(Stop how, std::function<void(std::size_t)> stopped) override;
  Result<void> reload(const config::Config& config) override { return core_.reload(config); }
  std::string status() const override;
  void dump_metrics() override { core_.dump_metrics(); }

 private:
  void deliver(rpc::RunResult result, rpc::ServerService::OnResult done);
  void on_peer_change(const std::string& name);
  void look_for_servers();
  void belong_to(const std::string& cluster_id);
  std::map<std::string, std::string> tags() const;

  Core core_;
  std::unique_ptr<node::NodeCalls> calls_;
  // The server that took the last result; the next one goes there too.
  std::string favourite_;
  std::string cluster_id_;  // Of the servers; empty while none was seen.
  bool is_alone_ = false;   // Without a server of it; alone_timer_ runs.
  std::unique_ptr<Timer> alone_timer_;
  bool is_stopping_ = false;
};

}  // namespace dkron::agent
