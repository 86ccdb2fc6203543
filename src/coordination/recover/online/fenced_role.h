// FencedRole: what a fenced server decides. It stays in contact with the cluster that fenced it,
// follows that cluster's later recoveries, sends it the revocations and runs that it lacks, and
// knows when it is safe to rejoin. The simulator runs it unchanged. Main loop's thread.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "coordination/recover/online/epoch_watch.h"
#include "coordination/recover/online/online_recovery.h"
#include "coordination/recover/online/run_reporter.h"

namespace dkron::recover {

class FencedRole {
 public:
  // A leader of the recovered cluster counts as reachable for this long after it was reported.
  static constexpr Duration kLeaderMemory = seconds(5);

  // `own` and `configuration` describe the server's data, which does not change while it is fenced.
  FencedRole(const OnlineRecovery::Process& process, Fence fence, rpc::Standing own,
             std::vector<raft::Server> configuration);
  void start() {
    watch_.start([] { return std::vector<std::string>(); });
  }

  const Fence& fence() const { return fence_; }
  rpc::Standing standing() const;
  // Another server has sent its standing; returns this server's.
  rpc::Standing on_standing(const rpc::Standing& asker);
  OnlineRecovery& online() { return online_; }

 private:
  std::vector<std::string> known_addresses() const;
  void on_later_epoch(rpc::Standing later);
  void deliver_revocations();
  void send_revocations(std::size_t next, std::uint64_t epoch, const rpc::OnDone& done);
  void prepare_rejoin(const OnRejoinPrepared& done);

  const OnlineRecovery::Process process_;
  Fence fence_;
  const rpc::Standing own_;
  const std::vector<raft::Server> configuration_;
  std::set<std::string> callers_;           // Addresses of the servers that have contacted it.
  std::optional<Duration> leader_seen_at_;  // Steady time.
  std::string leader_gossip_address_;       // Of the server that reported the leader.
  std::string leader_address_;
  std::uint64_t leader_epoch_ = 0;
  const Result<std::vector<state::Write>> revocations_;
  std::uint64_t delivered_epoch_ = 0;  // The latest recovery epoch that has committed them.
  bool is_delivering_ = false;
  std::string delivery_error_;  // The last one that was logged.
  RunReporter runs_;
  EpochWatch watch_;
  OnlineRecovery online_;
};

}  // namespace dkron::recover
