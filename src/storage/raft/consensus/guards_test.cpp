// The guards over a raft_io of functions that only remember how they were called.
#include "storage/raft/consensus/guards.h"

#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <utility>
#include <vector>

namespace dkron::raft {
namespace {

// libraft's callbacks are plain functions, so the fake's state is static, and fresh for each test.
struct Fake {
  std::uint64_t now_ms = 5000;
  struct raft_io_send* sent = nullptr;
  raft_io_send_cb sent_callback = nullptr;
  int sends = 0;
  unsigned sent_entries = 0;
  const char* sent_address = nullptr;
  int completions = 0;
  int received = 0;
  raft_io_tick_cb tick = nullptr;
  raft_io_recv_cb receive = nullptr;
  raft_term stored_term = 0;
  raft_id stored_vote = 0;
  std::vector<std::string> parts;                // Messages with entries, as text.
  std::vector<std::pair<raft_id, int>> servers;  // Of the configuration that load() gives.
};
Fake fake;

int fake_load(struct raft_io*, raft_term* term, raft_id* voted_for, struct raft_snapshot** snapshot,
              raft_index* start_index, struct raft_entry** entries, std::size_t* n_entries) {
  struct raft_configuration configuration;
  raft_configuration_init(&configuration);
  for (const auto& [id, role] : fake.servers) {
    const std::string address = "n" + std::to_string(id) + "@h:1";
    EXPECT_EQ(raft_configuration_add(&configuration, id, address.c_str(), role), 0);
  }
  *entries = static_cast<struct raft_entry*>(raft_malloc(sizeof(struct raft_entry)));
  **entries = {};
  (*entries)->type = RAFT_CHANGE;
  EXPECT_EQ(raft_configuration_encode(&configuration, &(*entries)->buf), 0);
  (*entries)->batch = (*entries)->buf.base;
  raft_configuration_close(&configuration);
  *term = 7;
  *voted_for = 1;
  *snapshot = nullptr;
  *start_index = 1;
  *n_entries = 1;
  return 0;
}

// These servers, for as long as it lives.
class Voters {
 public:
  Voters(struct raft_configuration& configuration, const std::vector<raft_id>& ids)
      : configuration_(configuration) {
    raft_configuration_init(&configuration_);
    for (const raft_id id : ids) {
      const std::string address = "n" + std::to_string(id) + "@h:1";
      EXPECT_EQ(raft_configuration_add(&configuration_, id, address.c_str(), RAFT_VOTER), 0);
    }
  }
  ~Voters() { raft_configuration_close(&configuration_); }

 private:
  struct raft_configuration& configuration_;
};

class GuardsTest : public ::testing::Test {
 protected:
  GuardsTest() {
    fake = {};
    raft_.id = 1;
    io_.data = &raft_;
    io_.load = fake_load;
    io_.set_term = [](struct raft_io*, raft_term term) {
      fake.stored_term = term;
      return 0;
    };
    io_.set_vote = [](struct raft_io*, raft_id id) {
      fake.stored_vote = id;
      return 0;
    };
    io_.time = [](struct raft_io*) { return static_cast<raft_time>(fake.now_ms); };
    io_.send = [](struct raft_io*, struct raft_io_send* request, const struct raft_message* message,
                  raft_io_send_cb cb) {
      ++fake.sends;
      if (message->type == RAFT_APPEND_ENTRIES)
        fake.sent_entries = message->append_entries.n_entries;
      fake.sent_address = message->server_address;
      fake.sent = request;
      fake.sent_callback = cb;
      return 0;
    };
    io_.start = [](struct raft_io*, unsigned, raft_io_tick_cb tick, raft_io_recv_cb receive) {
      fake.tick = tick;
      fake.receive = receive;
      return 0;
    };
  }

  void install(std::uint64_t acknowledged_index) {
    guards_ = std::make_unique<Guards>(
        acknowledged_index,
        Guards::Hooks{[this](const Guards::Loaded& loaded) { loaded_ = loaded.n_entries; },
                      [](std::uint64_t, int) {}, [this](std::uint64_t) { ++contacts_; },
                      [this](const struct raft_message&) { return may_install_; }});
    guards_->install(raft_, io_);
  }

  int load() {
    const int status =
        io_.load(&io_, &term_, &voted_for_, &snapshot_, &start_index_, &entries_, &n_entries_);
    if (status == 0) {
      raft_free(entries_->batch);
      raft_free(entries_);
    }
    return status;
  }

  int send_snapshot(raft_id peer) {
    struct raft_message message = {};
    message.type = RAFT_INSTALL_SNAPSHOT;
    message.server_id = peer;
    message.server_address = "an old one";
    const auto on_sent = [](struct raft_io_send*, int) { ++fake.completions; };
    return io_.send(&io_, &request_, &message, on_sent);
  }

  struct raft raft_ = {};
  struct raft_io io_ = {};
  struct raft_io_send request_ = {};
  std::unique_ptr<Guards> guards_;
  std::size_t loaded_ = 0;
  int contacts_ = 0;
  bool may_install_ = true;
  raft_term term_ = 0;
  raft_id voted_for_ = 0;
  struct raft_snapshot* snapshot_ = nullptr;
  raft_index start_index_ = 0;
  struct raft_entry* entries_ = nullptr;
  std::size_t n_entries_ = 0;
};

TEST_F(GuardsTest, only_a_sole_voter_gets_a_new_term) {
  install(0);
  fake.servers = {{1, RAFT_VOTER}, {2, RAFT_STANDBY}};
  ASSERT_EQ(load(), 0);
  EXPECT_EQ(fake.stored_term, 8u);
  EXPECT_EQ(term_, 8u);
  EXPECT_EQ(voted_for_, 0u);
  EXPECT_EQ(loaded_, 1u);
  for (const auto& servers :
       {std::vector<std::pair<raft_id, int>>{{1, RAFT_VOTER}, {2, RAFT_VOTER}},
        {{2, RAFT_VOTER}},
        {{1, RAFT_STANDBY}, {2, RAFT_VOTER}}}) {
    fake.stored_term = 0;
    fake.servers = servers;
    ASSERT_EQ(load(), 0);
    EXPECT_EQ(fake.stored_term, 0u);
    EXPECT_EQ(term_, 7u);
  }
}

TEST_F(GuardsTest, who_becomes_the_sole_voter_leads_in_a_new_term) {
  install(0);
  ASSERT_EQ(io_.start(
                &io_, 100, [](struct raft_io*) {}, nullptr),
            0);
  Voters group(raft_.configuration, {1});
  raft_.state = RAFT_FOLLOWER;
  raft_.current_term = 7;
  raft_.heartbeat_timeout = 100;
  raft_.follower_state.randomized_election_timeout = 600;
  raft_.election_timer_start = fake.now_ms;
  fake.tick(&io_);
  EXPECT_EQ(raft_.current_term, 7u) << "its leader may still be there";
  fake.now_ms += 500;
  fake.tick(&io_);
  fake.now_ms += 100;
  fake.tick(&io_);
  EXPECT_EQ(raft_.current_term, 8u);
  EXPECT_EQ(raft_.voted_for, 1u);
  EXPECT_EQ(fake.stored_term, 8u);
  EXPECT_EQ(fake.stored_vote, 1u) << "nobody else may win this term";
  ASSERT_EQ(raft_configuration_add(&raft_.configuration, 2, "n2@h:1", RAFT_VOTER), 0);
  raft_.current_term = 9;
  fake.now_ms += 1000;
  fake.tick(&io_);
  EXPECT_EQ(raft_.current_term, 9u) << "with others there is an election";
}

TEST_F(GuardsTest, a_leader_waits_an_election_timeout_for_an_answer) {
  install(0);
  ASSERT_EQ(io_.start(
                &io_, 100, [](struct raft_io*) {}, nullptr),
            0);
  raft_.state = RAFT_LEADER;
  raft_.current_term = 7;
  raft_.election_timeout = 500;
  const raft_time elected = fake.now_ms;
  raft_.election_timer_start = elected;
  for (int tick = 1; tick <= 10; ++tick) {
    fake.now_ms += 100;
    fake.tick(&io_);
    EXPECT_EQ(raft_.election_timer_start, std::max<raft_time>(elected, fake.now_ms - 500));
    raft_.election_timer_start = fake.now_ms;  // As libraft does behind answers of a majority.
  }
  raft_.current_term = 8;  // Elected again between two ticks.
  const raft_time again = fake.now_ms + 50;
  raft_.election_timer_start = again;
  fake.now_ms += 100;
  fake.tick(&io_);
  EXPECT_EQ(raft_.election_timer_start, again);
}

TEST_F(GuardsTest, a_leader_waits_on_a_machine_that_has_just_started) {
  install(0);
  ASSERT_EQ(io_.start(
                &io_, 100, [](struct raft_io*) {}, nullptr),
            0);
  raft_.state = RAFT_LEADER;
  raft_.current_term = 7;
  raft_.election_timeout = static_cast<unsigned>(fake.now_ms) + 5000;
  raft_.election_timer_start = fake.now_ms;
  const raft_time elected = fake.now_ms;
  fake.now_ms += 100;
  fake.tick(&io_);
  EXPECT_EQ(raft_.election_timer_start, elected);
}

TEST_F(GuardsTest, a_candidate_that_failed_asks_for_pre_votes_again) {
  install(0);
  ASSERT_EQ(io_.start(
                &io_, 100, [](struct raft_io*) {}, nullptr),
            0);
  raft_.state = RAFT_CANDIDATE;
  raft_.pre_vote = true;
  raft_.candidate_state.disrupt_leader = true;
  raft_.candidate_state.randomized_election_timeout = 600;
  raft_.election_timer_start = fake.now_ms;
  fake.now_ms += 500;
  fake.tick(&io_);
  EXPECT_FALSE(raft_.candidate_state.in_pre_vote);
  fake.now_ms += 100;
  fake.tick(&io_);
  EXPECT_TRUE(raft_.candidate_state.in_pre_vote);
  EXPECT_FALSE(raft_.candidate_state.disrupt_leader);
}

TEST_F(GuardsTest, a_candidate_takes_the_term_of_another_that_asks_for_a_pre_vote) {
  install(0);
  ASSERT_EQ(io_.start(&io_, 100, nullptr, [](struct raft_io*, struct raft_message*) {}), 0);
  raft_.state = RAFT_CANDIDATE;
  raft_.current_term = 7;
  raft_.voted_for = 1;
  raft_.candidate_state.in_pre_vote = true;
  struct raft_message message = {};
  message.type = RAFT_REQUEST_VOTE;
  message.request_vote.pre_vote = true;
  message.request_vote.term = 8;
  fake.receive(&io_, &message);
  EXPECT_EQ(raft_.current_term, 7u) << "both are in the same term";
  message.request_vote.term = 50;
  fake.receive(&io_, &message);
  EXPECT_EQ(raft_.current_term, 49u);
  EXPECT_EQ(fake.stored_term, 49u);
  EXPECT_EQ(raft_.voted_for, 0u);
}

TEST_F(GuardsTest, a_follower_counts_neither_a_probe_nor_a_campaign_as_contact) {
  install(0);
  Voters group(raft_.configuration, {1, 2});
  raft_.state = RAFT_FOLLOWER;
  ASSERT_EQ(io_.start(&io_, 100, nullptr, [](struct raft_io*, struct raft_message*) {}), 0);
  const auto receive = [this](auto type) {
    struct raft_message message = {};  // A vote for term 0 is a probe.
    message.type = type;
    message.server_id = 2;
    fake.receive(&io_, &message);
  };
  receive(RAFT_REQUEST_VOTE);
  receive(RAFT_REQUEST_VOTE_RESULT);
  EXPECT_EQ(contacts_, 0);
  receive(RAFT_APPEND_ENTRIES_RESULT);
  EXPECT_EQ(contacts_, 1);
}

TEST_F(GuardsTest, a_server_votes_although_it_knows_of_no_vote) {
  install(0);
  Voters group(raft_.configuration, {1});
  struct raft_server& own = raft_.configuration.servers[0];
  own.role = RAFT_STANDBY;
  raft_.state = RAFT_FOLLOWER;
  const auto receive = [](struct raft_io* io, struct raft_message*) {
    fake.received = static_cast<struct raft*>(io->data)->configuration.servers[0].role;
  };
  ASSERT_EQ(io_.start(&io_, 100, nullptr, receive), 0);
  struct raft_message message = {};
  message.type = RAFT_REQUEST_VOTE;
  fake.receive(&io_, &message);
  EXPECT_EQ(fake.received, RAFT_VOTER);
  EXPECT_EQ(own.role, RAFT_STANDBY);
}

TEST_F(GuardsTest, a_leader_stores_that_it_is_the_only_voter_before_it_tells_others) {
  install(0);
  Voters group(raft_.configuration, {1, 2});
  raft_.configuration.servers[1].role = RAFT_STANDBY;
  raft_.configuration_uncommitted_index = 44;
  struct raft_message message = {};
  message.type = RAFT_APPEND_ENTRIES;
  message.append_entries.n_entries = 1;
  for (const bool is_stored : {false, true}) {
    raft_.last_stored = is_stored ? 44 : 43;
    ASSERT_EQ(io_.send(&io_, nullptr, &message, nullptr), 0);
    EXPECT_EQ(fake.sent_entries, is_stored ? 1U : 0U);
  }
}

TEST_F(GuardsTest, a_server_votes_until_its_removal_is_committed) {
  install(0);
  Voters group(raft_.configuration, {2, 3});
  raft_.state = RAFT_FOLLOWER;
  const auto receive = [](struct raft_io* io, struct raft_message*) {
    const auto& seen = static_cast<struct raft*>(io->data)->configuration;
    fake.received = seen.servers[seen.n - 1].id == 1 && seen.servers[seen.n - 1].role == RAFT_VOTER;
  };
  ASSERT_EQ(io_.start(&io_, 100, nullptr, receive), 0);
  struct raft_message message = {};
  message.type = RAFT_REQUEST_VOTE;
  for (const bool is_committed : {false, true}) {
    raft_.configuration_uncommitted_index = is_committed ? 0 : 175;
    fake.receive(&io_, &message);
    EXPECT_EQ(fake.received != 0, !is_committed);
    EXPECT_EQ(raft_.configuration.n, 2U);
  }
}

TEST_F(GuardsTest, a_leader_whose_election_ended_with_an_error_counts_as_one) {
  install(0);
  const auto receive = [](struct raft_io* io, struct raft_message*) {
    static_cast<struct raft*>(io->data)->state = RAFT_LEADER;
  };
  ASSERT_EQ(io_.start(&io_, 100, nullptr, receive), 0);
  raft_.state = RAFT_FOLLOWER;
  raft_.legacy.prev_state = RAFT_CANDIDATE;
  struct raft_message message = {};
  message.type = RAFT_REQUEST_VOTE_RESULT;
  fake.receive(&io_, &message);
  EXPECT_EQ(raft_.state, RAFT_FOLLOWER) << "no votes for who is no candidate";
  raft_.state = RAFT_CANDIDATE;
  fake.receive(&io_, &message);
  EXPECT_EQ(raft_.legacy.prev_state, RAFT_LEADER);
}

TEST_F(GuardsTest, a_successor_is_told_to_take_over_once_it_has_the_whole_log) {
  install(0);
  ASSERT_EQ(io_.start(&io_, 100, nullptr, [](struct raft_io*, struct raft_message*) {}), 0);
  raft_.state = RAFT_LEADER;
  const Voters voters(raft_.configuration, {1, 2, 3});
  raft_.trail.snapshot.index = 107;
  raft_.leader_state.transferee = 2;
  const auto is_told = [this](raft_id sender, raft_index stored) {
    struct raft_message message = {};
    message.type = RAFT_APPEND_ENTRIES_RESULT;
    message.server_id = sender;
    message.append_entries_result.last_log_index = stored;
    fake.receive(&io_, &message);
    if (std::exchange(fake.sends, 0) == 0) return false;
    fake.sent_callback(fake.sent, 0);
    return true;
  };
  EXPECT_FALSE(is_told(2, 106));
  EXPECT_FALSE(is_told(3, 107));
  EXPECT_TRUE(is_told(2, 107));
  EXPECT_TRUE(is_told(2, 107)) << "the first message may be lost";
  raft_.leader_state.transferee = 0;
  EXPECT_FALSE(is_told(2, 107));
}

// Entries are letters, C a configuration; their terms count up from 4.
class EntriesTest : public GuardsTest {
 protected:
  EntriesTest() {
    install(0);
    EXPECT_EQ(io_.start(&io_, 100, nullptr, receive), 0);
  }

  // What libraft gets of a message with the entry before `entries` at 10^3.
  std::vector<std::string> parts_of(const std::string& entries) {
    struct raft_message message = {};
    message.type = RAFT_APPEND_ENTRIES;
    struct raft_append_entries& append = message.append_entries;
    append.prev_log_index = 10;
    append.prev_log_term = 3;
    append.n_entries = static_cast<unsigned>(entries.size());
    if (!entries.empty()) {
      append.entries =
          static_cast<struct raft_entry*>(raft_calloc(entries.size(), sizeof(struct raft_entry)));
      auto* batch = static_cast<char*>(raft_calloc(entries.size(), 8));
      for (std::size_t i = 0; i < entries.size(); ++i) {
        batch[i * 8] = entries[i];
        append.entries[i].term = 4 + i;
        append.entries[i].type = entries[i] == 'C' ? RAFT_CHANGE : RAFT_COMMAND;
        append.entries[i].buf = {batch + i * 8, 8};
        append.entries[i].batch = batch;
      }
    }
    fake.receive(&io_, &message);
    return std::exchange(fake.parts, {});
  }

 private:
  static void receive(struct raft_io*, struct raft_message* message) {
    const struct raft_append_entries& append = message->append_entries;
    std::string text =
        std::to_string(append.prev_log_index) + "^" + std::to_string(append.prev_log_term) + ":";
    for (unsigned i = 0; i < append.n_entries; ++i) {
      text += static_cast<const char*>(append.entries[i].buf.base);
      EXPECT_EQ(append.entries[i].batch, append.entries[0].batch);
    }
    fake.parts.push_back(text);
    if (append.n_entries == 0) return;
    raft_free(append.entries[0].batch);
    raft_free(append.entries);
  }
};

using Parts = std::vector<std::string>;

TEST_F(EntriesTest, a_configuration_is_the_first_entry_of_what_libraft_receives) {
  EXPECT_EQ(parts_of(""), Parts{"10^3:"});
  EXPECT_EQ(parts_of("Cab"), Parts{"10^3:Cab"});
  EXPECT_EQ(parts_of("abCcCC"), (Parts{"10^3:ab", "12^5:Cc", "14^7:C", "15^8:C"}));
}

TEST_F(EntriesTest, what_lies_in_the_own_snapshot_is_left_out) {
  raft_.trail.snapshot = {12, 5};
  raft_.trail.offset = 9;  // The entry at 10 is still there.
  EXPECT_EQ(parts_of("abcd"), Parts{"10^3:abcd"});
  raft_.trail.offset = 10;
  EXPECT_EQ(parts_of("abcd"), Parts{"12^5:cd"});
  EXPECT_EQ(parts_of("abcC"), (Parts{"12^5:c", "13^6:C"}));
  EXPECT_EQ(parts_of("ab"), Parts{"12^5:"});
  EXPECT_EQ(parts_of(""), Parts{"12^5:"});
  raft_.trail.snapshot = {10, 3};
  EXPECT_EQ(parts_of("ab"), Parts{"10^3:ab"});
}

TEST_F(GuardsTest, a_log_that_is_too_short_is_refused_before_the_term_moves) {
  install(5);
  fake.servers = {{1, RAFT_VOTER}};
  EXPECT_EQ(load(), RAFT_CORRUPT);
  ASSERT_TRUE(guards_->tripped());
  EXPECT_NE(guards_->tripped()->message.find("entries 2 to 5 are missing"), std::string::npos);
  EXPECT_EQ(fake.stored_term, 0u);
  EXPECT_EQ(loaded_, 0u);
}

TEST_F(GuardsTest, a_snapshot_goes_to_one_server_once_at_a_time_and_once_a_second) {
  install(0);
  Voters group(raft_.configuration, {2, 3});
  EXPECT_EQ(send_snapshot(2), 0);
  EXPECT_EQ(send_snapshot(2), RAFT_NOCONNECTION);
  struct raft_io_send* first = fake.sent;
  const raft_io_send_cb first_callback = fake.sent_callback;
  EXPECT_EQ(send_snapshot(3), 0) << "another server is another matter";
  fake.sent_callback(fake.sent, 0);
  first_callback(first, 0);
  EXPECT_EQ(fake.completions, 2);
  EXPECT_EQ(send_snapshot(2), RAFT_NOCONNECTION) << "within the same second";
  fake.now_ms += Guards::kInstallSnapshotIntervalMs;
  EXPECT_EQ(send_snapshot(2), 0);
  fake.sent_callback(fake.sent, 0);
  EXPECT_EQ(fake.sends, 3);
  EXPECT_EQ(guards_->braked_installs(), 2u);
}

TEST_F(GuardsTest, a_snapshot_goes_to_the_address_of_the_present_group) {
  install(0);
  EXPECT_EQ(send_snapshot(2), RAFT_NOCONNECTION) << "it was removed meanwhile";
  EXPECT_EQ(fake.sends, 0);
  Voters group(raft_.configuration, {2});
  EXPECT_EQ(send_snapshot(2), 0);
  EXPECT_EQ(fake.sent_address, raft_.configuration.servers[0].address);
  fake.sent_callback(fake.sent, 0);
}

TEST_F(GuardsTest, a_snapshot_with_an_older_term_than_the_stored_one_is_not_sent) {
  install(0);
  Voters group(raft_.configuration, {2});
  raft_.trail.snapshot.term = 3;
  EXPECT_EQ(send_snapshot(2), RAFT_NOCONNECTION);
  EXPECT_EQ(fake.sends, 0);
}

TEST_F(GuardsTest, a_snapshot_that_arrives_during_an_own_one_is_dropped) {
  install(0);
  const auto receive = [](struct raft_io*, struct raft_message*) { ++fake.received; };
  ASSERT_EQ(io_.start(&io_, 100, nullptr, receive), 0);
  struct raft_message message = {};
  message.server_address = "n2@h:1";
  message.type = RAFT_INSTALL_SNAPSHOT;
  guards_->set_snapshotting(true);
  message.install_snapshot.data.base = raft_malloc(8);
  fake.receive(&io_, &message);
  EXPECT_EQ(fake.received, 0);
  EXPECT_EQ(guards_->dropped_installs(), 1u);
  struct raft_message other = {};
  other.type = RAFT_APPEND_ENTRIES;
  fake.receive(&io_, &other);
  EXPECT_EQ(fake.received, 1);
  guards_->set_snapshotting(false);
  message.install_snapshot.data.base = nullptr;
  fake.receive(&io_, &message);
  EXPECT_EQ(fake.received, 2);
  may_install_ = false;
  message.install_snapshot.data.base = raft_malloc(8);
  fake.receive(&io_, &message);
  EXPECT_EQ(fake.received, 2);
  EXPECT_EQ(guards_->dropped_installs(), 2u);
}

}  // namespace
}  // namespace dkron::raft
