#include "agent/recovery/fenced_daemon.h"

#include <utility>

#include "agent/api_listener.h"
#include "agent/metrics/instruments.h"
#include "agent/metrics/node_gauges.h"
#include "coordination/recover/state_source.h"
#include "lib/base/error_detail.h"
#include "lib/base/log.h"
#include "lib/base/try.h"
#include "storage/raft/identity.h"

namespace dkron::agent {

FencedDaemon::FencedDaemon(net::Loop& loop, DaemonOptions options, Addresses addresses,
                           recover::Fence fence)
    : core_(loop, std::move(options), std::move(addresses)),
      metrics_(core_.metrics()),
      first_fence_(std::move(fence)),
      timer_(loop.make_timer()) {
  has_leader_gauge(metrics_).set(0);
  failure_tolerance_gauge(metrics_).set(0);
  fenced_gauge(metrics_).set(1);
  show_findings(metrics_, {cluster::make_finding("server_fenced", "", "")});
}

FencedDaemon::~FencedDaemon() {
  core_.stop_workers();
}

// Runs that were in progress continue. Their results stay in the journal.
Result<void> FencedDaemon::open() {
  auto opened = core_.open_local(
      {[](const rpc::RunResult&, const rpc::ServerService::OnResult& done) {
         done(fail(ErrorCode::Unavailable, "this server is fenced", ErrorDetail::Fenced));
       },
       nullptr, nullptr, nullptr});
  if (opened) opened = open_state();
  if (opened) opened = open_calls();
  if (opened) opened = open_api();
  if (!opened) return opened;
  role_->start();
  warn();
  return {};
}

Result<void> FencedDaemon::open_state() {
  const Path& data = core_.config().data_dir;
  DK_ASSIGN(const auto stored, raft::read_identity(data / "raft", core_.config().node_name));
  if (!stored) return fail(ErrorCode::Corrupt, (data / "identity.json").string() + " is missing");
  const auto log = raft::read_log_despite_damage(data / "raft", data / "recovery.reading");
  if (!log) return fail(log.error());
  auto copy = recover::copy_held_state(data, *log);
  if (!copy) {
    log::warning("recovery: Could not replay the log on a copy; the latest changes are not shown",
                 {{"error", copy.error()}});
    DK_ASSIGN(auto store, store::Store::open(data / "store"));
    copy = recover::StateCopy{nullptr, std::move(store)};
  }
  state_ = std::move(*copy);
  configuration_ = log->configuration;
  own_.node_name = core_.config().node_name;
  own_.last_term = log->last_term();
  own_.last_index = log->last_index();
  own_.cluster_id = stored->identity.cluster_id;
  own_.recovery_epoch = stored->identity.recovery_epoch;
  own_.address = core_.addresses().rpc();
  DK_TRY(core_.security().load(state_.store->reader()));
  return state::load_index(state_.store->reader(), &index_);
}

Result<void> FencedDaemon::open_calls() {
  role_.emplace(recovery_process(core_, *state_.store,
                                 {[this] { return is_stopping_; }, [] {},
                                  [this](Task closed) { http_->stop(std::move(closed)); }}),
                first_fence_, own_, configuration_);
  calls_.emplace(
      recover::WaitingCalls::Services{own_.node_name, [this] { return describe(role_->fence()); },
                                      std::bind_front(&recover::FencedRole::on_standing, &*role_),
                                      configuration_, configuration_, ErrorDetail::Fenced});
  Core::NetworkHooks hooks{&*calls_, &*calls_, nullptr, nullptr, nullptr};
  hooks.recovery = &role_->online().service();
  return core_.open_calls(std::move(hooks));
}

Result<void> FencedDaemon::open_api() {
  archive::Meta meta;
  meta.cluster_id = own_.cluster_id;
  meta.term = own_.last_term;
  meta.servers = configuration_;
  backend_.emplace(core_, *calls_, "fenced", std::move(meta));
  const config::Config& config = core_.config();
  api::Services services{
      core_.loop(),  core_.request_workers(), system_clock(), *calls_,   index_,
      *state_.store, core_.executors(),       *backend_,      *backend_, *backend_,
      *backend_};
  if (config.enable_prometheus) services.metrics = this;
  services.node_name = config.node_name;
  services.version = version();
  services.ui_enabled = config.ui;
  services.data_directory = config.data_dir;
  services.recovery = &role_->online().coordinator();
  api_.emplace(std::move(services), core_.security().api_access());
  return listen_for_api(core_, *api_).transform([this](auto http) { http_ = std::move(http); });
}

void FencedDaemon::warn() {
  log::error("recovery: " + describe(role_->fence()), {{"recovery_epoch", role_->fence().epoch}});
  timer_->start(kWarnEvery, [this] { warn(); });
}

void FencedDaemon::dump_metrics() {
  core_.workers().try_post([this] { log::write_lines(metrics_.text()); });
}

void FencedDaemon::stop(Stop, std::function<void(std::size_t)> stopped) {
  if (std::exchange(is_stopping_, true)) return;
  const auto finish = [this, stopped = std::move(stopped)] {
    core_.stop_network();
    stopped(core_.own_runs().runs().active());
  };
  timer_->start(recover::OnlineRecovery::kApiCloseTimeout, finish);
  http_->stop(finish);
}

}  // namespace dkron::agent
