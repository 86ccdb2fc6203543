// LeftBehindWatch: a server of a cluster that was recovered looks for servers with another history,
// and judges who goes on (meeting.h).
//
// Those ask it as well (OutdatedCheck), and stop when the answer is that this side goes on. Until
// all of them that can be found have been looked at, who asks among them, the answer is to wait:
// one alone may have joined its group only lately. Each server of this side judges for itself, from
// the same facts; a group that was told to stop is not given way to soon after. Gives way only to
// those that lead, which it has asked itself. Main loop's thread.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/clock.h"
#include "base/task_loop.h"
#include "recover/online/group_search.h"
#include "recover/online/meeting.h"

namespace dkron::recover {

class LeftBehindWatch {
 public:
  static constexpr Duration kLookEvery = seconds(1);
  static constexpr Duration kLookLimit = seconds(2);  // Who is silent then counts as not there.
  static constexpr Duration kWordHolds = seconds(60);
  static constexpr std::size_t kMaxMet = 16;  // Further ones are dropped: they ask again.

  struct Services {
    TaskLoop& loop;
    const Clock& clock;
    rpc::Client& client;
    std::function<RecoveredGroup()> own;
    std::function<rpc::Standing()> standing;             // What the others are told.
    std::function<std::vector<raft::Server>()> servers;  // Where they may be now.
    std::function<void(const FoundServer&)> on_give_way;
  };
  explicit LeftBehindWatch(Services services);

  // Somebody has asked. False: he has another history, and is to stop; or he is none of our
  // business.
  bool meet(const rpc::Standing& other);

 private:
  // What is known of another history, as one server of it would tell.
  struct Group {
    FoundServer sum;
    std::set<std::string> addresses;  // Of the servers that it was taken from.
  };
  struct ToStop {
    std::set<std::string> addresses;  // Of those who were looked at.
    std::optional<Duration> told_at{};
  };

  static std::map<std::uint64_t, Group> sum_up(const RecoveredGroup& own,
                                               const std::vector<FoundServer>& found);
  void look();
  void take(const std::vector<FoundServer>& found);
  void judge(const RecoveredGroup& own, Group other);

  const Services services_;
  std::unique_ptr<Timer> timer_;
  std::map<std::string, raft::Server> met_;  // By address: those who have asked since last time.
  std::map<std::uint64_t, ToStop> to_stop_;  // By recovery epoch.
  bool is_looking_ = false;
  bool is_leaving_ = false;
  std::shared_ptr<LeftBehindWatch*> self_ = std::make_shared<LeftBehindWatch*>(this);
};

}  // namespace dkron::recover
