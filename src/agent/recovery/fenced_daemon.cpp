#include "agent/recovery/fenced_daemon.h"

#include <utility>

#include "agent/api_listener.h"
#include "agent/metrics/instruments.h"
#include "coordination/recover/state_source.h"
#include "lib/base/log.h"
#include "storage/raft/identity.h"

namespace dkron::agent {

FencedDaemon::FencedDaemon(net::Loop& loop, DaemonOptions options, Addresses addresses,
                           recover::Fence fence)
    : core_(loop, std::move(options), std::move(addresses)),
      metrics_(core_.metrics()),
      fence_(std::move(fence)),
      timer_(loop.make_timer()) {
  has_leader_gauge(metrics_).set(0);
  failure_tolerance_gauge(metrics_).set(0);
  fenced_gauge(metrics_).set(1);
}

FencedDaemon::~FencedDaemon() {
  core_.stop_workers();
}

// Runs that were in progress continue. Their results stay in the journal.
Result<void> FencedDaemon::open() {
  auto opened =
      core_.open_local({[](const rpc::RunResult&, const rpc::ServerService::OnResult& done) {
                          done(fail(ErrorCode::Unavailable, "this server is fenced"));
                        },
                        nullptr, nullptr, nullptr});
  if (opened) opened = open_state();
  if (opened) opened = open_calls();
  if (opened) opened = open_api();
  if (!opened) return opened;
  watch_->start({});
  warn();
  return {};
}

Result<void> FencedDaemon::open_state() {
  const Path& data = core_.config().data_dir;
  const auto stored = raft::read_identity(data / "raft", core_.config().node_name);
  if (!stored) return fail(stored.error());
  if (!*stored) return fail(ErrorCode::Corrupt, (data / "identity.json").string() + " is missing");
  const auto log = raft::read_log_despite_damage(data / "raft", data / "recovery.reading");
  if (!log) return fail(log.error());
  auto copy = recover::copy_held_state(data, *log);
  if (!copy) {
    log::warning("recovery: Could not replay the log on a copy; the latest changes are not shown",
                 {{"error", copy.error()}});
    auto store = store::Store::open(data / "store");
    if (!store) return fail(store.error());
    copy = recover::StateCopy{nullptr, std::move(*store)};
  }
  state_ = std::move(*copy);
  configuration_ = log->configuration;
  own_.node_name = core_.config().node_name;
  own_.last_term = log->last_term();
  own_.last_index = log->last_index();
  own_.cluster_id = (*stored)->identity.cluster_id;
  own_.recovery_epoch = (*stored)->identity.recovery_epoch;
  own_.address = core_.addresses().rpc();
  if (auto loaded = core_.security().load(state_.store->reader()); !loaded) return loaded;
  return state::load_index(state_.store->reader(), &index_);
}

Result<void> FencedDaemon::open_calls() {
  const auto own = [this] { return standing(); };
  watch_.emplace(recover::EpochWatch::Services{
      core_.loop(), core_.client().recovery(), own, [this] { return known_addresses(); },
      std::bind_front(&FencedDaemon::on_later_epoch, this)});
  recovery_.emplace(OnlineRecovery::Services{
      core_, *state_.store, own,
      [this] { return recover::SurveyTargets{.other_servers = known_addresses()}; },
      [] { return std::vector<store::FencedServer>(); }, [this] { return way_to_rejoin(); },
      [this] { return is_stopping_; }, [] {},
      [this](Task closed) { http_->stop(std::move(closed)); }});
  calls_.emplace(recover::WaitingCalls::Services{
      own_.node_name, [this] { return describe(fence_); },
      std::bind_front(&FencedDaemon::on_standing, this), configuration_, configuration_});
  Core::NetworkHooks hooks{&*calls_, &*calls_, nullptr, nullptr, nullptr};
  hooks.recovery = &recovery_->service();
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
  services.recovery = &recovery_->coordinator();
  api_.emplace(std::move(services), core_.security().api_access(core_.peers()));
  return listen_for_api(core_, *api_).map([this](auto http) { http_ = std::move(http); });
}

rpc::Standing FencedDaemon::standing() const {
  rpc::Standing standing = own_;
  standing.fenced_by = fence_.epoch;
  standing.servers = fence_.servers;
  return standing;
}

// Without gossip, this is how a server that has moved is found.
rpc::Standing FencedDaemon::on_standing(const rpc::Standing& asker) {
  const bool is_of_cluster = asker.cluster_id == own_.cluster_id && !asker.address.empty();
  if (is_of_cluster && callers_.size() < recover::kSurveyLimit) callers_.insert(asker.address);
  watch_->on_request(asker);
  return standing();
}

std::vector<std::string> FencedDaemon::known_addresses() const {
  std::vector<std::string> addresses;
  addresses.reserve(fence_.servers.size() + configuration_.size() + callers_.size());
  for (const raft::Server& server : fence_.servers) addresses.push_back(server.address);
  for (const raft::Server& server : configuration_) addresses.push_back(server.address);
  addresses.insert(addresses.end(), callers_.begin(), callers_.end());
  return addresses;
}

void FencedDaemon::on_later_epoch(rpc::Standing later) {
  // After a failed reset, the next attempt is left to the operator.
  later.resets_asker = later.resets_asker && core_.options().transition_error.empty();
  recover::Transition transition = recover::transition_for(own_, later, fence_.since);
  auto* fence = std::get_if<recover::Fence>(&transition);
  if (fence == nullptr) return static_cast<void>(recovery_->begin_transition(transition));
  const bool is_led = later.has_leader && fence->epoch >= fence_.epoch;
  if (is_led) {
    leader_seen_at_ = system_clock().steady();
    leader_gossip_address_ = later.gossip_address;
  }
  const bool has_moved =
      is_led && !std::ranges::equal(fence->servers, fence_.servers, {}, &raft::Server::address,
                                    &raft::Server::address);
  if (fence->epoch <= fence_.epoch && !has_moved) return;
  fence->own_address = fence_.own_address;
  fence_ = std::move(*fence);
  if (auto written = recover::write_fence(core_.config().data_dir, fence_); !written)
    log::warning("recovery: Could not update raft/fenced", {{"error", written.error()}});
}

std::optional<recover::Reset> FencedDaemon::way_to_rejoin() const {
  if (!leader_seen_at_ || system_clock().steady() - *leader_seen_at_ > kLeaderMemory)
    return std::nullopt;
  return recover::Reset{leader_gossip_address_, fence_};
}

void FencedDaemon::warn() {
  log::error("recovery: " + describe(fence_), {{"recovery_epoch", fence_.epoch}});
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
  timer_->start(OnlineRecovery::kApiCloseTimeout, finish);
  http_->stop(finish);
}

}  // namespace dkron::agent
