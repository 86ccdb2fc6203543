#include "recover/online/epoch_guard.h"

#include <algorithm>
#include <utility>

#include "base/log.h"
#include "model/rows.h"
#include "recover/left_behind.h"
#include "recover/online/live_group.h"
#include "recover/outdated_mark.h"
#include "state/views.h"

namespace dkron::recover {

EpochGuard::EpochGuard(Services services)
    : services_(std::move(services)),
      outdated_check_({services_.loop, services_.client, services_.clock, services_.may_lead,
                       [this] { return standing(); },
                       [this](const Error& reason) { stop_server(reason); }}) {}

Result<void> EpochGuard::open() {
  if (auto read = read_history(); !read) return read;
  auto excluded = read_left_behind(services_.data_directory / "raft");
  if (!excluded) return fail(excluded.error());
  excluded_ = std::move(excluded->servers);
  return {};
}

// A recovery overrules consensus, so it is logged at every start for as long as the cluster lives.
Result<void> EpochGuard::read_history() {
  const auto recoveries = state::read_recoveries(services_.store.reader());
  if (!recoveries) return fail(recoveries.error());
  history_ = {};
  for (const store::Recovery& recovery : recoveries->list()) {
    history_.sentences.push_back(state::describe(recovery));
    history_.digest = recovery.digest();
    history_.partings.push_back({model::get_time(recovery.at()),
                                 length_at(recovery.kept_index(), history_.partings.size())});
    log::info("dkron: " + history_.sentences.back());
  }
  return {};
}

Instant EpochGuard::last_recovery() const {
  return history_.partings.empty() ? Instant() : history_.partings.back().at;
}

void EpochGuard::on_change(const state::StateReplaced&) {
  if (auto read = read_history(); !read) services_.on_fatal(read.error());
}

void EpochGuard::on_raft_change() {
  watch_excluded_servers();
  const raft::Status status = services_.raft.status();
  const auto voters = std::count_if(status.configuration.begin(), status.configuration.end(),
                                    [](const raft::Server& server) { return server.is_voter; });
  if (voters <= 1 || std::exchange(has_other_voters_, true)) return;
  excluded_.clear();
  services_.workers.try_post(
      [raft_directory = services_.data_directory / "raft"] { forget_left_behind(raft_directory); });
}

// A joining server learns its recovery epoch together with its cluster, so this may start late.
void EpochGuard::watch_excluded_servers() {
  if (watch_ != nullptr || services_.raft.identity().recovery_epoch == 0) return;
  const auto own = [this] {
    const raft::Identity identity = services_.raft.identity();
    return RecoveredGroup{identity.cluster_id, identity.recovery_epoch, history_.partings,
                          services_.raft.status().last_log_index, services_.is_leader_near()};
  };
  watch_ = std::make_unique<LeftBehindWatch>(LeftBehindWatch::Services{
      services_.loop, services_.clock, services_.client, own, [this] { return standing(); },
      [this] { return excluded_servers(); },
      [this](const FoundServer& winner) {
        stop_server({ErrorCode::Conflict, give_way_text(winner, services_.data_directory)});
      }});
}

std::vector<raft::Server> EpochGuard::excluded_servers() const {
  std::vector<raft::Server> servers = excluded_;
  for (raft::Server& server : services_.rejected_members()) servers.push_back(std::move(server));
  return servers;
}

rpc::Standing EpochGuard::standing() const {
  const raft::Status status = services_.raft.status();
  const raft::Identity identity = services_.raft.identity();
  rpc::Standing standing;
  standing.node_name = services_.node_name;
  standing.digest = history_.digest;
  standing.last_term = status.term;
  standing.last_index = status.last_log_index;
  standing.cluster_id = identity.cluster_id;
  standing.recovery_epoch = identity.recovery_epoch;
  standing.has_leader = status.has_leader;
  standing.led = services_.led_periods.list();
  standing.address = services_.rpc_address;
  return standing;
}

rpc::Standing EpochGuard::on_standing(const rpc::Standing& other) {
  rpc::Standing own = standing();
  own.gives_way = watch_ != nullptr && watch_->meet(other);
  const bool is_later = own.cluster_id != 0 && other.cluster_id == own.cluster_id &&
                        other.recovery_epoch > own.recovery_epoch;
  if (is_later) {
    on_later_epoch({other.node_name, other.address, own.cluster_id, own.recovery_epoch,
                    why_outdated(other.node_name, own.recovery_epoch, other.recovery_epoch)});
  }
  return own;
}

// Agents keep accepting this server's dispatches until they learn that it has left.
void EpochGuard::stop_server(const Error& reason) {
  if (leave_timer_ != nullptr) return;
  mark_outdated(services_.data_directory, reason.message);
  const auto stop = [this, reason] { services_.on_fatal(reason); };
  leave_timer_ = services_.loop.make_timer();
  leave_timer_->start(kLeaveTimeout, stop);
  services_.leave_gossip(stop);
}

}  // namespace dkron::recover
