// SurvivorDaemon: a server whose peers.json lists several voters, until it is decided which of them
// goes on with its data (see Survivors).
//
// It asks the others at the addresses of the file, and is no member of anything meanwhile. What it
// would go on with is prepared already, and can be read over the API. When it is decided, it puts
// the data directory in order and asks to be replaced by a server (DaemonOptions::on_replaced).
// Main loop's thread.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "agent/core.h"
#include "agent/recovery/survivor_backend.h"
#include "coordination/recover/online/survivors.h"
#include "coordination/recover/online/waiting_calls.h"
#include "coordination/recover/recovery.h"
#include "core/state/index/job_index.h"
#include "lib/net/http/http_server.h"
#include "roles/api/api.h"
#include "storage/store/store.h"

namespace dkron::agent {

class SurvivorDaemon final : public Daemon {
 public:
  static constexpr Duration kAskEvery = milliseconds(500);
  static constexpr Duration kTellEvery = seconds(30);

  SurvivorDaemon(net::Loop& loop, DaemonOptions options, Addresses addresses, recover::Order order);
  ~SurvivorDaemon() override;

  Result<void> open();
  void stop(Stop how, std::function<void(std::size_t)> stopped) override;
  Result<void> reload(const config::Config& config) override { return core_.reload(config); }
  std::string status() const override { return "Recovering; " + survivors_->waits_for(); }
  void dump_metrics() override {}  // Of a server that does nothing.

 private:
  Result<void> prepare();
  Result<void> open_api();
  void ask();
  void tell();
  void act(recover::Survivors::Decision decision);
  Result<void> carry_out(recover::Survivors::Decision decision);
  void close(std::function<void()> closed);

  Core core_;
  recover::Order order_;
  recover::Report report_;
  std::unique_ptr<store::Store> store_;  // What was prepared.
  state::JobIndex index_;
  std::optional<recover::Survivors> survivors_;
  std::optional<recover::WaitingCalls> calls_;
  std::optional<SurvivorBackend> backend_;
  std::unique_ptr<api::Api> api_;
  std::unique_ptr<net::HttpServer> http_;
  std::unique_ptr<Timer> ask_timer_;
  std::string told_;
  Duration told_at_{0};
  bool is_closing_ = false;
};

}  // namespace dkron::agent
