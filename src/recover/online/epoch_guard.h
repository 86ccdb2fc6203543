// EpochGuard: protects a server against split brain after an outage recovery.
//
// It knows the recoveries that the state has been through and the servers that they excluded,
// reports this server's standing to others, and decides when this server must stop because another
// recovery epoch wins (meeting.h has the rule). Main loop's thread.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/task_loop.h"
#include "raft/node.h"
#include "recover/online/led_periods.h"
#include "recover/online/left_behind_watch.h"
#include "recover/online/outdated.h"
#include "state/changes.h"
#include "store/store.h"

namespace dkron::recover {

// The recoveries that the state has been through, oldest first.
struct RecoveryHistory {
  std::vector<std::string> sentences;
  std::vector<Parting> partings;
  std::uint64_t digest = 0;  // Of the peers.json of the newest one; see rpc::Standing.
};

class EpochGuard {
 public:
  // How long a server that must stop tries to tell the gossip pool first.
  static constexpr Duration kLeaveTimeout = seconds(3);

  struct Services {
    TaskLoop& loop;
    const Clock& clock;
    Workers& workers;
    const raft::Node& raft;
    const store::Store& store;
    rpc::Client& client;
    const LedPeriods& led_periods;
    Path data_directory;
    std::string node_name;
    std::string rpc_address;
    std::function<bool()> is_leader_near;  // See cluster::Leaderless.
    std::function<bool()> may_lead;        // The same.
    // Members that gossip has rejected. Their addresses may be newer than the recorded ones.
    std::function<std::vector<raft::Server>()> rejected_members;
    std::function<void(Task done)> leave_gossip;
    std::function<void(Error)> on_fatal;
  };
  explicit EpochGuard(Services services);

  // Reads the recovery history and the excluded servers.
  Result<void> open();

  void on_raft_change();
  void on_change(const state::StateReplaced& change);
  // The tags of a member claim a later recovery epoch.
  void on_later_epoch(const OutdatedCheck::Hint& hint) { outdated_check_.on_hint(hint); }
  // Another server has sent its standing; returns this server's.
  rpc::Standing on_standing(const rpc::Standing& other);

  const RecoveryHistory& history() const { return history_; }
  // Zero if the cluster was never recovered.
  Instant last_recovery() const;

 private:
  Result<void> read_history();
  rpc::Standing standing() const;
  std::vector<raft::Server> excluded_servers() const;
  void watch_excluded_servers();
  void stop_server(const Error& reason);

  Services services_;
  RecoveryHistory history_;
  OutdatedCheck outdated_check_;
  std::unique_ptr<LeftBehindWatch> watch_;  // Null in a cluster that was never recovered.
  std::vector<raft::Server> excluded_;      // By a recovery; forgotten once there are more voters.
  bool has_other_voters_ = false;
  std::unique_ptr<Timer> leave_timer_;  // Null unless this server is stopping.
};

}  // namespace dkron::recover
