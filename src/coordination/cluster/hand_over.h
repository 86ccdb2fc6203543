// HandOver: gives the leadership to another server at a moment when nothing is about to be due.
//
// Between two leaders nobody launches, for about a tenth of a second when the office is given up
// and for an election timeout more when that fails. What becomes due meanwhile is launched late, so
// the transfer waits for a gap between due instants, within limits. Main loop's thread.
#pragma once

#include <functional>
#include <list>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "coordination/cluster/peer_table.h"
#include "lib/base/clock.h"
#include "lib/base/error.h"
#include "lib/base/task_loop.h"
#include "storage/raft/node.h"

namespace dkron::cluster {

class HandOver {
 public:
  static constexpr Duration kGap = milliseconds(400);  // To the next due instant.
  static constexpr Duration kWaitLimit = seconds(3);   // Then it is done all the same.
  static constexpr Duration kLookEvery = milliseconds(10);

  using OnDone = std::function<void(Result<void>)>;
  struct Services {
    TaskLoop& loop;
    const Clock& clock;
    const PeerTable& peers;
    // The next instant that is due, or one that has passed while launches are under way; nullopt:
    // none at all.
    std::function<std::optional<Instant>()> next_due;
    std::function<void(raft::Successor, OnDone done)> transfer;  // Of raft::Node.
  };
  explicit HandOver(Services services) : services_(std::move(services)) {}

  // Servers that are chosen only by name. The caller ensures that another one can lead.
  void avoid(std::function<std::set<std::string>()> names) { avoided_ = std::move(names); }

  // To the named server, or to the best one when it is "". `done` as of
  // raft::Node::transfer_leadership; Conflict: the named server is shutting down or is a witness.
  // Such a server is never chosen.
  void start(std::string node_name, OnDone done);

 private:
  struct Waiting {
    std::string node_name;
    OnDone done;
    Duration limit{0};  // Steady time.
  };
  bool is_quiet() const;
  void look();
  void transfer(Waiting next);

  Services services_;
  std::function<std::set<std::string>()> avoided_;  // Called at each transfer.
  std::list<Waiting> waiting_;
  std::unique_ptr<Timer> timer_;
};

}  // namespace dkron::cluster
