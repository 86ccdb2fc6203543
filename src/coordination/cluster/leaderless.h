// Leaderless: says why there is no leader, for as long as there is none: who is missing, since
// when, how many are needed.
//
// The same words go to the log (at warning level, every kSayEvery and when others are missing than
// before) and to clients. Main loop's thread.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "coordination/cluster/health/finding.h"
#include "coordination/cluster/peer_table.h"
#include "lib/base/clock.h"
#include "lib/base/task_loop.h"
#include "storage/raft/node.h"

namespace dkron::cluster {

class Leaderless {
 public:
  static constexpr Duration kSayEvery = seconds(30);
  static constexpr Duration kTellAfter = seconds(30);
  static constexpr Duration kLookEvery = milliseconds(500);
  // An election takes less; behind it nobody waits for one any more.
  static constexpr Duration kElectionLimit = seconds(5);

  struct Follower {
    std::string name;
    std::string leader_address;
  };
  struct Services {
    TaskLoop& loop;
    const Clock& clock;
    const raft::Node& raft;
    const PeerTable& peers;
    std::string own_name;
    // Once in each time without a leader, kTellAfter behind its beginning; may be null.
    std::function<void(std::string why)> on_lasting{};
    // Why a server does not respond to RPCs, or empty.
    std::function<std::string(const std::string&)> rpc_error = [](const std::string&) {
      return std::string();
    };
    // Another server that has a leader; may be null.
    std::function<std::optional<Follower>()> find_follower{};
    std::function<Findings()> outdated_nodes = [] { return Findings(); };
  };
  explicit Leaderless(Services services);

  void start();
  void look();
  // There is a leader, or one has been missing for a moment only.
  bool is_leader_near() const;
  Finding finding() const;
  std::string why() const { return finding().text(); }

 private:
  bool has_missed_leader(const raft::Status& status) const;

  Services services_;
  std::optional<Duration> since_;    // Steady time; nothing: there is a leader.
  std::optional<Duration> said_at_;  // In this time without one.
  std::set<std::string> said_missing_;
  std::string said_code_;
  bool is_told_ = false;
  bool had_leader_ = false;
  std::uint64_t seen_log_index_ = 0;
  std::unique_ptr<Timer> timer_;
};

}  // namespace dkron::cluster
