// FencedDaemon: a server whose cluster was recovered without it (recover/fence.h).
//
// It runs neither Raft nor gossip, so it cannot vote, lead or be given a run. It serves its data
// read-only, reports that it is fenced, and stays in contact with the recovered cluster until an
// operator has it rejoin or recovers from it. Main loop's thread.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "agent/recovery/server_recovery.h"
#include "agent/recovery/survivor_backend.h"
#include "coordination/recover/committed_state.h"
#include "coordination/recover/online/fenced_role.h"
#include "lib/net/http/http_server.h"
#include "roles/api/api.h"

namespace dkron::agent {

class FencedDaemon final : public Daemon, private api::MetricsBackend {
 public:
  static constexpr Duration kWarnEvery = seconds(30);

  FencedDaemon(net::Loop& loop, DaemonOptions options, Addresses addresses, recover::Fence fence);
  ~FencedDaemon() override;

  Result<void> open();
  void stop(Stop how, std::function<void(std::size_t)> stopped) override;
  Result<void> reload(const config::Config& config) override { return core_.reload(config); }
  std::string status() const override { return "Fenced; " + describe(role_->fence()); }
  void dump_metrics() override;

 private:
  void refresh() override {}
  std::string text() const override { return metrics_.text(); }

  Result<void> open_state();
  Result<void> open_calls();
  Result<void> open_api();
  void warn();

  Core core_;
  telemetry::Metrics& metrics_;
  const recover::Fence first_fence_;
  rpc::Standing own_;                        // What does not change while the server is fenced.
  std::vector<raft::Server> configuration_;  // From before it was fenced.
  recover::StateCopy state_;
  state::JobIndex index_;
  bool is_stopping_ = false;
  std::optional<recover::FencedRole> role_;
  std::optional<recover::WaitingCalls> calls_;
  std::optional<SurvivorBackend> backend_;
  std::optional<api::Api> api_;
  std::unique_ptr<net::HttpServer> http_;
  std::unique_ptr<Timer> timer_;  // For the warning, and for the timeout of a shutdown.
};

}  // namespace dkron::agent
