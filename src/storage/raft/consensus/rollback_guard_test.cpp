// The replication simulation covers the other rules.
#include "storage/raft/consensus/rollback_guard.h"

#include <gtest/gtest.h>

namespace dkron::raft {
namespace {

TEST(RollbackGuard, casts_no_vote_in_a_term_that_has_a_leader) {
  struct raft raft = {};
  struct raft_message heartbeat = {};
  heartbeat.type = RAFT_APPEND_ENTRIES;
  heartbeat.append_entries.term = 7;
  struct raft_message request = {};
  request.type = RAFT_REQUEST_VOTE;
  request.request_vote.term = 7;
  RollbackGuard guard;
  EXPECT_TRUE(guard.admits(raft, request));
  EXPECT_TRUE(guard.admits(raft, heartbeat));
  EXPECT_FALSE(guard.admits(raft, request));
  ++request.request_vote.term;
  EXPECT_TRUE(guard.admits(raft, request));
}

}  // namespace
}  // namespace dkron::raft
