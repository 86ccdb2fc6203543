// ServerDaemon: a server: keeps the replicated state, schedules when it leads, answers clients, and
// runs jobs as agents do.
//
// Lives on the main loop's thread.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "agent/core.h"
#include "agent/metrics/http_watch.h"
#include "agent/metrics/instruments.h"
#include "api/api.h"
#include "archive/archive.h"
#include "base/clock.h"
#include "cluster/founder.h"
#include "cluster/group_keeper.h"
#include "cluster/hand_over.h"
#include "cluster/leaderless.h"
#include "leader/cluster_nodes.h"
#include "leader/control.h"
#include "leader/office.h"
#include "leader/run_news.h"
#include "leader/run_recall.h"
#include "leader/snapshot_schedule.h"
#include "leader/timed_control.h"
#include "net/http_server.h"
#include "node/node_calls.h"
#include "recover/online/led_periods.h"
#include "recover/online/left_behind_watch.h"
#include "server/consistent_reads.h"
#include "server/forwarding_control.h"
#include "server/jobless_runs.h"
#include "server/rpc_service.h"
#include "state/machine.h"

namespace dkron::agent {

class ServerDaemon final : public Daemon {
 public:
  ServerDaemon(net::Loop& loop, DaemonOptions options, Addresses addresses);
  ~ServerDaemon() override;

  Result<void> open();
  void stop(Stop how, std::function<void(std::size_t)> stopped) override;
  Result<void> reload(const config::Config& config) override {
    auto reloaded = core_.reload(config);
    if (reloaded) news_->set(config.notifications);
    if (reloaded) remote_->set_offers(config.run_offers);
    return reloaded;
  }
  void dump_metrics() override;

 private:
  // Start (server_daemon.cpp).
  Result<void> open_all();
  Result<void> recover();
  Result<void> open_state();
  Result<void> open_raft();
  Result<void> read_state();
  Result<void> read_recoveries();
  void open_leader();
  rpc::Standing standing() const;
  rpc::Standing meet(const rpc::Standing& asker);
  std::vector<raft::Server> left_behind();
  void watch_left_behind();
  Result<void> open_calls();
  Result<void> open_api();
  runner::Services runner_services();
  leader::RemoteRuns::Services remote_services();
  api::Services api_services();
  api::Health health() const;
  archive::Meta describe_state() const;
  std::map<std::string, std::string> tags() const;
  // Its disk is full, and the log with it, while others may have gone on: it does not know who
  // leads now.
  bool stands_still() const;
  bool leads() const { return office_->is_held() && !stands_still(); }
  std::string leader_address();
  std::string leader_by_others();
  std::string why_no_leader() const;
  void propose(std::vector<raft::Command> commands, raft::ProposeCallback callback,
               bool may_linger);
  void propose_started(std::uint64_t uid, const model::Execution& execution);
  void take_result(rpc::RunResult result, rpc::ServerService::OnResult done);
  void adopt(const rpc::Adoption& adoption, rpc::OnDone done);
  void found(rpc::OnDone done);
  void list_busy(std::function<void(api::Busy)> done);
  void list_peers(std::function<void(const model::RaftConfiguration&)> done);
  void read_output(const std::string& node, const model::RunKey& run, std::uint64_t offset,
                   std::uint64_t newest_bytes, rpc::NodeService::OnOutput done);
  void refresh_metrics();

  // News.
  void on_raft_change();
  void look_at_office();
  void on_peer_change(const std::string& name);
  void on_taken();
  void on_lost();
  void on_changes(const state::Changes& changes, std::uint64_t index);
  void on_change(const state::JobChanged& change);
  void on_change(const state::JobDeleted& change);
  void on_change(const state::AttemptOpened& change);
  void on_change(const state::AttemptStarted&) {}
  void on_change(const state::AttemptMoved& change);
  void on_change(const state::RunTooLong& change);
  void on_change(const state::CancelOrdered& change) { runner_->on_change(change); }
  void on_change(const state::RetryScheduled& change) { runner_->on_change(change); }
  void on_change(const state::FollowUpOpened& change) { runner_->on_change(change); }
  void on_change(const state::AttemptFinished& change);
  void on_change(const state::InstantsSkipped& change);
  void on_change(const state::PauseChanged& change);
  void on_change(const state::StateReplaced& change);

  // Stop (server_stop.cpp).
  void leave(bool force, rpc::OnDone done);
  enum class Draining { IsAway, IsThere };  // How a voter counts that is going down.
  void ask_voters(Draining draining, std::function<void(std::size_t there)> done);
  Result<void> may_leave(std::size_t there) const;
  bool has_successor() const;
  void hand_over();
  void hand_on();
  void wait_until_spared(int tries);
  void give_up_vote();
  void ask_for_removal(const Task& next);
  void tell_leave();
  void wind_down();
  void close();
  void close_raft();

  const config::Config& config() const { return core_.config(); }

  Core core_;
  std::unique_ptr<store::Store> store_;
  state::JobIndex index_;
  runner::GroupIds groups_;
  Instruments instruments_;
  std::unique_ptr<leader::Processing> processing_;
  std::unique_ptr<leader::RunNews> news_;
  std::unique_ptr<leader::RemoteRuns> remote_;
  std::unique_ptr<leader::ClusterNodes> nodes_;
  std::unique_ptr<state::Machine> machine_;
  std::unique_ptr<raft::Node> raft_;
  std::unique_ptr<runner::Launcher> launcher_;
  std::unique_ptr<runner::Runner> runner_;
  std::unique_ptr<leader::RunRecall> recall_;
  std::unique_ptr<leader::Office> office_;
  std::unique_ptr<cluster::HandOver> hand_over_;
  std::unique_ptr<leader::LeaderControl> control_;
  std::unique_ptr<leader::TimedControl> timed_control_;
  std::unique_ptr<server::AppliedLog> log_;
  std::unique_ptr<server::ForwardingControl> forwarding_;
  std::unique_ptr<cluster::Leaderless> leaderless_;
  std::unique_ptr<cluster::Founder> founder_;
  std::unique_ptr<recover::LeftBehindWatch>
      left_behind_watch_;                  // Null: of a cluster never recovered.
  std::vector<raft::Server> left_behind_;  // By a recovery, until others vote, too.
  std::unique_ptr<cluster::GroupKeeper> keeper_;
  std::unique_ptr<leader::SnapshotSchedule> snapshots_;
  std::unique_ptr<node::NodeCalls> node_calls_;
  std::unique_ptr<server::ServerCalls> server_calls_;
  std::unique_ptr<server::ConsistentReads> reads_;
  std::unique_ptr<server::JoblessRuns> jobless_runs_;
  std::unique_ptr<HttpWatch> http_watch_;
  std::unique_ptr<api::Api> api_;
  std::unique_ptr<net::HttpServer> http_;
  std::uint64_t told_cluster_id_ = 0;  // In our tags.
  server::RecoveryHistory recoveries_;
  recover::LedPeriods led_periods_;
  Duration opened_at_{0};
  bool may_take_office_ = false;  // See look_at_office().
  std::unique_ptr<net::Timer> meet_timer_;
  bool joins_only_ = false;       // See recover/recovery.h.
  bool has_grown_ = false;        // Others vote, too: who a recovery left behind counts no more.
  std::string leader_by_others_;  // Its address, as they told it while this server stands still.
  Duration ask_others_at_{0};     // Not before, by the steady clock.
  bool is_paused_ = false;
  bool is_stopping_ = false;

  Stop how_ = Stop::Pause;
  bool is_leave_forced_ = false;
  bool has_handed_over_ = false;
  std::unique_ptr<net::Timer> hand_on_timer_;
  std::unique_ptr<net::Timer> removal_timer_;
  bool leaves_for_good_ = false;  // Shown in the tags.
  int open_parts_ = 0;            // That still have to close.
  std::unique_ptr<net::Timer> stop_timer_;
  std::function<void(std::size_t)> stopped_;
  std::size_t runs_left_ = 0;
};

}  // namespace dkron::agent
