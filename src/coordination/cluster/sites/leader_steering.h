// LeaderSteering: the leader's duty to pass the leadership to a voter that is better suited to it.
//
// Servers rank by three things, in this order: not being a witness, being able to decrypt the
// secrets, and leader-priority. Raft's elections know nothing of this, so a rank never delays one.
// The leadership moves only upward, and only to a voter that is current. Main loop's thread.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <tuple>

#include "coordination/cluster/hand_over.h"
#include "core/runner/engine/term.h"

namespace dkron::cluster {

class LeaderSteering {
 public:
  static constexpr Duration kTick = milliseconds(250);
  static constexpr Duration kWitnessTick = milliseconds(20);
  // The other servers' reports must be newer than the secret or the key that caused the problem,
  // because they may have it too.
  static constexpr Duration kKeylessDelay = seconds(5);
  // How long a voter with a higher priority must be current. Each such transfer doubles it, until
  // this server has made none for kCalmTime.
  static constexpr Duration kStableTime = seconds(10);
  static constexpr Duration kLongestStableTime = seconds(320);
  static constexpr Duration kCalmTime = minutes(15);

  struct Health {
    bool can_decrypt = true;
    bool is_fit = true;  // It reports no fault that would hinder a leader.
  };
  struct Services {
    TaskLoop& loop;
    const Clock& clock;
    const raft::Node& raft;
    const PeerTable& peers;
    HandOver& hand_over;
    std::string own_name;
    Duration election_timeout{0};
    // Of any server, including this one. Nullopt if it has not responded to its latest check.
    std::function<std::optional<Health>(const std::string&)> health = [](const std::string&) {
      return Health();
    };
  };
  // From then on, a transfer that names no server goes to one with the best rank.
  explicit LeaderSteering(Services services);

  void start();
  void stop();

 private:
  using Rank = std::tuple<bool, bool, std::uint32_t>;

  void tick();
  void observe(const raft::Status& status);
  bool can_decrypt(const std::string& server) const;
  Rank rank_of(const std::string& server) const;
  // The best voter that has been current for that long, or empty.
  std::string find_successor(Duration current_for) const;
  std::set<std::string> servers_to_avoid() const;
  void follow_priority();
  void transfer(const std::string& successor);

  // All times are steady time.
  const Services services_;
  runner::Term term_{services_.loop};
  std::map<std::string, Duration> current_since_;
  std::map<std::string, Duration> tried_at_;
  std::map<Duration, std::uint64_t> commits_;  // The commit index at recent ticks.
  Duration could_decrypt_at_{0};
  Duration stable_time_ = kStableTime;
  Duration followed_priority_at_{0};
  bool is_transferring_ = false;
};

}  // namespace dkron::cluster
