// LaunchTurns: lets pools take turns at launching their due jobs, so that a burst in one does not
// fill the queues of the workers and of Raft. Part of Launcher. Main loop's thread.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <unordered_set>
#include <utility>
#include <vector>

#include "core/runner/services.h"

namespace dkron::runner {

class LaunchTurns {
 public:
  static constexpr std::size_t kLaunchingLimit = 512;
  static constexpr Duration kPoll = milliseconds(2);

  using Uids = std::unordered_set<std::uint64_t>;
  using OnTurn = std::function<void(const std::vector<std::uint64_t>& uids)>;

  // A job's turn lasts until it leaves `due`.
  LaunchTurns(TaskLoop& loop, const Uids& due, OnTurn on_turn)
      : due_(due), on_turn_(std::move(on_turn)), timer_(loop.make_timer()) {}

  // If it returns false, the job is passed to `on_turn` later.
  bool take(std::uint64_t uid, std::uint16_t pool);
  // The job is due again, and needs a new turn.
  void forget(std::uint64_t uid) { launching_.erase(uid); }
  void clear();

 private:
  void give_turns();

  const Uids& due_;
  const OnTurn on_turn_;
  Uids launching_;
  std::map<std::uint16_t, std::deque<std::uint64_t>> lines_;  // By pool; none is empty.
  std::uint16_t last_pool_ = 0;
  std::unique_ptr<Timer> timer_;
};

}  // namespace dkron::runner
