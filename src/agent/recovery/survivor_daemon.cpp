#include "agent/recovery/survivor_daemon.h"

#include "agent/api_listener.h"
#include "agent/recovery/server_recovery.h"
#include "agent/server_options.h"
#include "coordination/recover/backup/backup_source.h"
#include "coordination/recover/ingest.h"
#include "coordination/recover/online/live_group.h"
#include "core/state/views.h"
#include "lib/base/log.h"

namespace dkron::agent {

SurvivorDaemon::SurvivorDaemon(net::Loop& loop, DaemonOptions options, Addresses addresses,
                               recover::Order order)
    : core_(loop, std::move(options), std::move(addresses)),
      order_(std::move(order)),
      ask_timer_(loop.make_timer()) {}

SurvivorDaemon::~SurvivorDaemon() {
  core_.stop_workers();
}

// ---- Start

Result<void> SurvivorDaemon::open() {
  auto opened =
      core_.open_local({[](const rpc::RunResult&, const rpc::ServerService::OnResult& done) {
                          done(fail(ErrorCode::Unavailable, "a recovery is in progress"));
                        },
                        nullptr, nullptr, nullptr});
  if (!opened) return opened;
  if (opened = prepare(); !opened) {
    const std::string text = "recovery failed: " + opened.error().message;
    log::fatal("agent: Raft layer failed to start", {{"error", text}});
    return fail(opened.error().code, "");
  }
  const rpc::Standing own{core_.config().node_name,
                          true,
                          report_.digest,
                          report_.last_term,
                          report_.last_index,
                          report_.old_identity.cluster_id,
                          report_.old_identity.recovery_epoch};
  survivors_.emplace(own, order_.peers);
  calls_.emplace(
      recover::WaitingCalls::Services{own.node_name, [this] { return survivors_->waits_for(); },
                                      [this](const rpc::Standing&) { return survivors_->own(); },
                                      order_.peers, report_.old_configuration});
  opened = core_.open_calls({&*calls_, &*calls_, nullptr, nullptr, nullptr});
  if (!opened) return opened;
  if (opened = open_api(); !opened) return opened;
  ask();
  return {};
}

Result<void> SurvivorDaemon::prepare() {
  const auto checked = recover::check_before_recovery(starting_server(core_));
  if (!checked) return checked;
  log::info("found peers.json file, recovering Raft configuration...",
            {{"file", (order_.data_directory / "raft" / "peers.json").string()}});
  note_backup_location(core_.config());
  recover::Order order = order_;
  order.backup_location = recover::find_backup_location(order.data_directory);
  auto report = recover::prepare(order, system_clock());
  if (!report) return fail(report.error());
  report_ = std::move(*report);
  auto store = store::Store::open(recover::prepared_state(order_.data_directory));
  if (!store) return fail(store.error());
  store_ = std::move(*store);
  if (auto loaded = core_.security().load(store_->reader()); !loaded) return loaded;
  return state::load_index(store_->reader(), &index_);
}

Result<void> SurvivorDaemon::open_api() {
  archive::Meta meta;
  meta.cluster_id = report_.old_identity.cluster_id;
  meta.term = report_.last_term;
  meta.servers = report_.old_configuration;
  backend_.emplace(core_, *calls_, "recovering", std::move(meta));
  const config::Config& config = core_.config();
  api_ = std::make_unique<api::Api>(
      api::Services{core_.loop(), core_.request_workers(), system_clock(), *calls_, index_, *store_,
                    core_.executors(), *backend_, *backend_, *backend_, *backend_, nullptr, nullptr,
                    config.node_name, std::string(version()), config.ui, config.data_dir},
      core_.security().api_access());
  auto http = listen_for_api(core_, *api_);
  if (!http) return fail(http.error());
  http_ = std::move(*http);
  return {};
}

// ---- Finding out

void SurvivorDaemon::ask() {
  for (const raft::Server& peer : order_.peers) {
    if (!peer.is_voter || peer.node_name == order_.node_name) continue;
    core_.client().standing(peer.address, survivors_->own(),
                            [this, name = peer.node_name](Result<rpc::Standing> answer) {
                              if (is_closing_) return;
                              survivors_->hear(name, std::move(answer));
                              act(survivors_->decide());
                            });
  }
  tell();
  ask_timer_->start(kAskEvery, [this] { ask(); });
}

void SurvivorDaemon::tell() {
  const std::string text = survivors_->waits_for();
  const Duration now = system_clock().steady();
  if (text == told_ && now - told_at_ < kTellEvery) return;
  told_ = text;
  told_at_ = now;
  log::warning("no leader: " + text);
}

void SurvivorDaemon::act(recover::Survivors::Decision decision) {
  if (decision == recover::Survivors::Decision::Wait) return;
  close([this, decision] {
    if (auto done = carry_out(decision); !done) return core_.options().on_fatal(done.error());
    core_.options().on_replaced({});
  });
}

Result<void> SurvivorDaemon::carry_out(recover::Survivors::Decision decision) {
  const Path& data = order_.data_directory;
  if (decision == recover::Survivors::Decision::Stay) {
    recover::put_away_peers_file(data);
    return recover::give_up(data);
  }
  const bool leads = decision == recover::Survivors::Decision::Lead;
  if (!leads) {
    log::warning(
        "recovery: Resetting this server; it will resync from a survivor that is at least as up to "
        "date");
    if (auto prepared = recover::prepare_empty(data); !prepared) return prepared;
  }
  if (auto decided = recover::decide(data); !decided) return decided;
  auto backup = recover::finish(data);
  if (!backup) return fail(backup.error());
  recover::tell_done(order_, leads ? &report_ : nullptr, *backup);
  return {};
}

// ---- Stop

// The prepared state is in nobody's hands when `closed` is called.
void SurvivorDaemon::close(std::function<void()> closed) {
  if (std::exchange(is_closing_, true)) return;
  ask_timer_->cancel();
  http_->stop([this, closed = std::move(closed)] {
    core_.options().service->suspend_watchdog("Recovering");
    core_.stop_network();
    core_.stop_workers();
    store_.reset();
    closed();
  });
}

void SurvivorDaemon::stop(Stop, std::function<void(std::size_t)> stopped) {
  close([this, stopped = std::move(stopped)] {
    if (auto removed = recover::give_up(order_.data_directory); !removed) {
      log::warning("recovery: Could not remove a temporary directory",
                   {{"error", removed.error()}});
    }
    stopped(core_.own_runs().runs().active());
  });
}

}  // namespace dkron::agent
