// ElectionShortcuts: keeps an election from needing a second election timeout.
//
// Followers wait for their leader as long as they would without it, and every vote is still cast
// by libraft. Four things would otherwise waste a round:
//
//   Stale connections  Followers do not talk to each other, and libraft notices a closed connection
//                      only by losing messages to it. So a follower that misses heartbeats sends
//                      the others a message that they ignore.
//   A shorter log      A follower refuses pre-votes until its own timeout. If its log is then too
//                      short to win, the candidate that refuses it asks again immediately.
//   A split vote       If two pre-vote requests cross, the candidate with the shorter log or else
//                      the higher ID ignores its responses.
//   A missed transfer  libraft sends TimeoutNow once, and possibly before the successor has stored
//                      the whole log, in which case it is ignored. So the leader sends it again
//                      whenever the successor acknowledges the last entry.
//
// Owned by Guards; raft thread only.
#pragma once

#include <optional>

#include "storage/raft/libraft.h"

namespace dkron::raft {

class ElectionShortcuts {
 public:
  static bool is_probe(const struct raft_message& message);
  using Send = decltype(raft_io::send);

  // Call it on each tick.
  static void probe_connections(struct raft_io* io, Send send);
  // Call it after libraft has handled a response to AppendEntries.
  static void repeat_timeout_now(struct raft_io* io, Send send,
                                 const struct raft_message& response);
  // Call it for each message that libraft sends.
  void on_send(const struct raft_message& message);
  // Call it after libraft has handled a vote request. True if a tick should follow at once.
  bool after_vote_request(struct raft_io* io, const struct raft_message& request);
  bool ignores(struct raft_io* io, const struct raft_request_vote_result& response) const;

 private:
  std::optional<bool> granted_pre_vote_;  // The response to the request that is being handled.
  raft_time yields_until_ms_ = 0;
  raft_time next_retry_ms_ = 0;
};

}  // namespace dkron::raft
