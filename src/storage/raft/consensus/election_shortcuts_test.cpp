#include "storage/raft/consensus/election_shortcuts.h"

#include <gmock/gmock.h>

#include <array>
#include <vector>

namespace dkron::raft {
namespace {

// Server 2 of three, with a heartbeat timeout of 100 ms and an election timeout of 500 ms.
class ElectionShortcutsTest : public ::testing::Test {
 protected:
  ElectionShortcutsTest() {
    raft_.id = 2;
    raft_.heartbeat_timeout = 100;
    raft_.election_timeout = 500;
    raft_.election_timer_start = now_ms_;
    raft_.configuration = {servers_.data(), static_cast<unsigned>(servers_.size())};
    io_.data = &raft_;
    io_.impl = this;
    io_.time = [](struct raft_io* io) { return of(io).now_ms_; };
  }
  static ElectionShortcutsTest& of(struct raft_io* io) {
    return *static_cast<ElectionShortcutsTest*>(io->impl);
  }

  void tick_after(raft_time ms) {
    now_ms_ += ms;
    ElectionShortcuts::probe_connections(
        &io_, [](struct raft_io* io, struct raft_io_send* request,
                 const struct raft_message* message, raft_io_send_cb done) {
          EXPECT_FALSE(message->request_vote_result.vote_granted);
          of(io).probed_.push_back(message->server_id);
          done(request, 0);
          return 0;
        });
  }
  // As a candidate, responds to the pre-vote request of a server whose log is equally long.
  bool respond_to(raft_id candidate, bool is_granted) {
    raft_.state = RAFT_CANDIDATE;
    raft_.candidate_state.in_pre_vote = true;
    raft_.candidate_state.randomized_election_timeout = 700;
    struct raft_message response = {};
    response.type = RAFT_REQUEST_VOTE_RESULT;
    response.request_vote_result.pre_vote = true;
    response.request_vote_result.vote_granted = is_granted;
    shortcuts_.on_send(response);
    struct raft_message request = {};
    request.server_id = candidate;
    return shortcuts_.after_vote_request(&io_, request);
  }
  bool ignores(bool is_pre_vote) {
    struct raft_request_vote_result response = {};
    response.pre_vote = is_pre_vote;
    return shortcuts_.ignores(&io_, response);
  }

  raft_time now_ms_ = 10'000;
  std::array<struct raft_server, 3> servers_{
      {{1, nullptr, RAFT_VOTER}, {2, nullptr, RAFT_VOTER}, {3, nullptr, RAFT_VOTER}}};
  struct raft raft_ = {};
  struct raft_io io_ = {};
  ElectionShortcuts shortcuts_;
  std::vector<raft_id> probed_;
};

TEST_F(ElectionShortcutsTest, a_follower_probes_the_others_only_while_its_leader_is_silent) {
  raft_.state = RAFT_FOLLOWER;
  raft_.follower_state.current_leader.id = 1;
  tick_after(150);
  EXPECT_TRUE(probed_.empty());
  tick_after(100);
  EXPECT_THAT(probed_, ::testing::ElementsAre(3));
  tick_after(5'000);
  EXPECT_EQ(probed_.size(), 1U);
}

TEST_F(ElectionShortcutsTest, a_candidate_that_refuses_another_asks_again_once_per_timeout) {
  EXPECT_TRUE(respond_to(3, false));
  EXPECT_EQ(raft_.candidate_state.randomized_election_timeout, 0U);
  EXPECT_FALSE(respond_to(3, false));
  now_ms_ += 500;
  EXPECT_TRUE(respond_to(3, false));
}

TEST_F(ElectionShortcutsTest, of_two_equal_candidates_only_the_higher_id_yields_and_briefly) {
  EXPECT_FALSE(respond_to(3, true));
  EXPECT_FALSE(ignores(true));
  respond_to(1, true);
  EXPECT_TRUE(ignores(true));
  EXPECT_FALSE(ignores(false));
  now_ms_ += 100;
  EXPECT_FALSE(ignores(true));
}

}  // namespace
}  // namespace dkron::raft
