// How a server finds out that its data is of another time than the cluster's. It leaves a mark then
// (recover/outdated_mark.h).
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/clock.h"
#include "base/error.h"
#include "base/task_loop.h"
#include "rpc/client.h"

namespace dkron::recover {

// Whether `other` is the epoch of a later recovery.
bool is_outdated(std::uint64_t epoch, std::uint64_t other);
// The first sentence of a message about two independent recoveries of one cluster.
std::string made_apart_text(const std::string& member);
// Why a server of `own_epoch` has to stop when `member` goes on.
Error why_outdated(const std::string& member, std::uint64_t own_epoch, std::uint64_t their_epoch);

// Asks who is said to come from a later recovery than this server, and tells what this one has done
// since: the other one decides who of the two goes on (meeting.h).
//
// Gossip is a hint and no more, since anybody can send a tag: only what a server says at the
// address and under the name of the hint, of our cluster, counts. A group that leads is not ended
// by one that does not. One that is to give way gets some time for it; should it not go, this
// server goes all the same, since two leaders run each job twice. Main loop's thread.
class OutdatedCheck {
 public:
  static constexpr std::size_t kMaxAsked = 16;  // At once. Further hints are dropped: they return.
  static constexpr Duration kPatience = seconds(60);
  static constexpr Duration kAskAgain = seconds(1);  // While this server stays.

  struct Hint {
    std::string member;
    std::string rpc_address;
    std::uint64_t cluster_id = 0;  // Ours.
    std::uint64_t own_epoch = 0;
    Error reason;  // Why this server has to go when it is true.
  };
  struct Services {
    TaskLoop& loop;
    rpc::Client& client;
    const Clock& clock;
    std::function<bool()> may_lead;  // The group of this server; see Leaderless.
    std::function<rpc::Standing()> standing;
    std::function<void(const Error&)> on_confirmed;
  };
  explicit OutdatedCheck(Services services);
  void on_hint(const Hint& hint);

 private:
  void on_answer(const Hint& hint, const Result<rpc::Standing>& answer);
  void ask_again(const Hint& hint);
  bool may_stay(const Hint& hint, const rpc::Standing& other);

  const Services services_;
  std::set<std::string> asked_;  // Addresses that have not answered yet.
  struct Met {
    Duration since{};  // It should give way.
    Duration heard_at{};
  };
  std::map<std::uint64_t, Met> met_;  // By recovery epoch.
  std::vector<Hint> to_ask_again_;    // When again_timer_ fires.
  std::unique_ptr<Timer> again_timer_;
};

}  // namespace dkron::recover
