// Observer: is told of the inner work of a Node, for metrics.
//
// Called on the raft thread, a few times for each entry and message: it must return at once and not
// call back. It outlives the Node. Each value is explained where its name is: agent/raft_metrics.
#pragma once

#include <cstdint>
#include <string>

#include "lib/base/time.h"

namespace dkron::raft {

class Observer {
 public:
  enum class Count {
    Barriers,
    HeartbeatTimeouts,  // This server heard no leader, and stands for election.
    LeaseTimeouts,      // It led, and lost touch with the majority.
  };
  enum class Level {
    DispatchedCommands,  // Of the entry that this leader wrote last,
    CommittedCommands,   // and of the one of its own that was committed last.
    RestoreMs,           // How long the last restore of a snapshot took.
  };
  enum class Work {
    WriteOwnEntries,  // To this leader's log, until they are on disk,
    StoreEntries,     // and those of another leader.
    Apply,            // One entry to the state machine.
    TakeSnapshot,     // Of the state machine,
    StoreSnapshot,    // until it is in the log's directory,
    WholeSnapshot,    // and both.
    Restore,
    AskForVote,  // From the request to the answer of one server.
    AskForPreVote,
    AnswerHeartbeat,  // The work on a request of another server,
    AnswerVote,
    AnswerEntries,  // and with what had to be written first.
    AnswerSnapshot,
  };
  // From what was sent to another server to its answer.
  enum class Call { Heartbeat, Entries, Snapshot };

  virtual ~Observer() = default;
  virtual void count(Count what) = 0;
  virtual void set(Level what, double value) = 0;
  virtual void took(Work what, Duration length) = 0;
  virtual void took(Call what, const std::string& node_name, Duration length) = 0;
  virtual void sent_entries(const std::string& node_name, std::uint64_t count) = 0;
  // Which share of the last second the raft thread had work, 0 to 1.
  virtual void was_busy(double share) = 0;
};

}  // namespace dkron::raft
