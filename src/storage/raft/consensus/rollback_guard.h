// RollbackGuard: handles a server that was started from an older copy of its data.
//
// Such a server has forgotten entries that it acknowledged and votes that it cast, and nothing on
// its disk shows that. The rules below are therefore safe and live for every server:
//
//   1. If a follower rejects what it has acknowledged, the leader forgets its progress and probes
//      its log again. libraft would ignore the rejection as stale for the rest of the term.
//   2. A server that lacks entries which a leader has reported as committed neither wins an
//      election nor votes for a candidate that lacks them too.
//   3. A server casts no vote in a term whose leader it has heard from.
//
// Rules 2 and 3 take effect with the first message from a leader. Owned by Guards; raft thread
// only.
#pragma once

#include "storage/raft/libraft.h"
#include "storage/raft/seldom.h"

namespace dkron::raft {

class RollbackGuard {
 public:
  // Call it before libraft handles the message. Only vote requests and votes are ever refused.
  bool admits(struct raft& raft, const struct raft_message& message);

  // The highest commit index that the latest leader has sent to this server.
  raft_index leader_commit() const { return leader_commit_; }

 private:
  void note_leader(const struct raft_append_entries& append);
  void check_follower(struct raft& raft, const struct raft_message& response);

  raft_term leader_term_ = 0;
  raft_index leader_commit_ = 0;
  Seldom seldom_;
};

}  // namespace dkron::raft
