#include "roles/api/runs/output_feed.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <set>

namespace dkron::api {
namespace {

using testing::HasSubstr;

// Its only timer is due when the test says so.
class OneTimer final : public TaskLoop {
 public:
  void post(Task task) override { task(); }
  Post poster() override {
    return [](const Task& task) { task(); };
  }
  std::unique_ptr<Timer> make_timer() override { return std::make_unique<Due>(due); }
  void turn() {
    if (const Task task = std::exchange(due, {})) task();
  }
  Task due;

 private:
  class Due final : public Timer {
   public:
    explicit Due(Task& due) : due_(due) {}
    void start(Duration, Task callback) override { due_ = std::move(callback); }
    void cancel() override { due_ = {}; }

   private:
    Task& due_;
  };
};

model::Execution run_of(const std::string& job, std::int64_t group) {
  model::Execution execution;
  execution.job_name = job;
  execution.node_name = "n1";
  execution.group = group;
  execution.started_at = Instant::from_unix_nanos(group);
  return execution;
}

class OutputFeedTest : public testing::Test {
 protected:
  struct Look {
    std::int64_t group = 0;
    std::uint64_t offset = 0;
    std::uint64_t newest_bytes = 0;
    OutputFeed::OnOutput done;
  };

  std::shared_ptr<net::BodyStream> listen(const std::string& job = "") {
    auto stream = std::make_shared<net::BodyStream>();
    feed_.add(stream, job, auth::Grant(auth::unrestricted_principal()));
    return stream;
  }
  // Answers the only look that waits.
  void answer(std::uint64_t offset, std::string text, bool is_known = true) {
    ASSERT_EQ(looks_.size(), 1U);
    const auto done = std::exchange(looks_, {}).front().done;
    done(model::OutputPart{offset, std::move(text), is_known});
  }

  OneTimer loop_;
  std::vector<OutputFeed::Sources::Run> running_;
  int lists_ = 0;
  std::vector<Look> looks_;
  OutputFeed feed_{{loop_,
                    [this](const auto& done) {
                      ++lists_;
                      done(running_);
                    },
                    [this](const std::string&, const model::RunKey& run, std::uint64_t offset,
                           std::uint64_t newest_bytes, OutputFeed::OnOutput done) {
                      looks_.push_back({run.group, offset, newest_bytes, std::move(done)});
                    }}};
};

TEST_F(OutputFeedTest, does_nothing_while_nobody_listens) {
  running_ = {{1, run_of("a", 1)}};
  feed_.on_started(1, run_of("a", 2));
  feed_.list_anew();
  EXPECT_FALSE(loop_.due);
  EXPECT_EQ(lists_, 0);
  const auto client = listen();
  EXPECT_EQ(lists_, 1);
  client->end();
  loop_.turn();
  EXPECT_TRUE(looks_.empty());
  EXPECT_FALSE(loop_.due);
}

TEST_F(OutputFeedTest, tells_what_was_written_and_where) {
  running_ = {{1, run_of("a", 7)}};
  const auto client = listen();
  loop_.turn();
  ASSERT_EQ(looks_.size(), 1U);
  EXPECT_EQ(looks_[0].newest_bytes, OutputFeed::kPieceBytes);
  answer(0, "one\n\xC3");  // Half a character.
  EXPECT_EQ(client->take_waiting(),
            "event: output\ndata: {\"job_name\":\"a\",\"group\":\"7\",\"attempt\":1,"
            "\"node_name\":\"n1\",\"id\":\"7-n1\",\"offset\":0,\"text\":\"one\\n\"}\n\n");
  loop_.turn();
  EXPECT_EQ(looks_[0].offset, 4U);
  answer(99,
         "\xBC"
         "end");  // Much was written meanwhile.
  EXPECT_THAT(client->take_waiting(), HasSubstr("\"offset\":100,\"text\":\"end\""));
}

TEST_F(OutputFeedTest, keeps_the_newest_of_a_node_that_sends_more) {
  feed_.on_started(1, run_of("early", 1));
  const auto client = listen();
  feed_.on_started(1, run_of("a", 7));
  loop_.turn();
  answer(10, std::string(OutputFeed::kPieceBytes, 'x') + std::string(OutputFeed::kPieceBytes, 'y'));
  const std::string event = client->take_waiting();
  EXPECT_THAT(event, HasSubstr("\"offset\":4106,"));
  EXPECT_EQ(event.find("xy"), event.npos);
}

TEST_F(OutputFeedTest, asks_a_node_once_at_a_time_and_forgets_runs_that_are_over) {
  running_ = {{1, run_of("a", 7)}};
  const auto client = listen();
  loop_.turn();
  loop_.turn();
  answer(0, "", false);
  loop_.turn();
  EXPECT_TRUE(looks_.empty());
  feed_.on_started(1, run_of("a", 8));
  feed_.on_finished(1, run_of("a", 8));
  loop_.turn();
  EXPECT_TRUE(looks_.empty());
}

TEST_F(OutputFeedTest, looks_at_all_runs_in_turn_and_only_at_wanted_ones) {
  constexpr auto kPerTurn = static_cast<std::int64_t>(OutputFeed::kLooksPerTurn);
  for (std::int64_t group = 1; group <= 2 * kPerTurn; ++group)
    running_.emplace_back(1, run_of(group % 4 == 0 ? "a" : "b", group));
  const auto some = listen("a");
  loop_.turn();
  EXPECT_EQ(looks_.size(), OutputFeed::kLooksPerTurn / 2);
  for (const Look& look : std::exchange(looks_, {})) look.done(model::OutputPart{0, "x", true});
  const auto all = listen();
  std::set<std::int64_t> seen;
  for (int turns = 0; turns < 2; ++turns) {
    loop_.turn();
    EXPECT_EQ(looks_.size(), OutputFeed::kLooksPerTurn);
    for (const Look& look : std::exchange(looks_, {})) {
      seen.insert(look.group);
      look.done(model::OutputPart{1, "y", true});
    }
  }
  EXPECT_EQ(seen.size(), running_.size());
  EXPECT_THAT(all->take_waiting(), HasSubstr("\"job_name\":\"b\""));
  EXPECT_EQ(some->take_waiting().find("\"job_name\":\"b\""), std::string::npos);
}

TEST_F(OutputFeedTest, leaves_out_what_a_slow_client_has_no_room_for) {
  running_ = {{1, run_of("a", 7)}};
  const auto client = listen();
  std::uint64_t offset = 0;
  const auto write_piece = [&] {
    loop_.turn();
    answer(offset, std::string(OutputFeed::kPieceBytes, 'x'));
    offset += OutputFeed::kPieceBytes;
  };
  for (std::size_t bytes = 0; bytes <= 2 * OutputFeed::kWaitingLimitBytes;
       bytes += OutputFeed::kPieceBytes)
    write_piece();
  EXPECT_TRUE(client->is_open());
  const std::size_t waiting = client->take_waiting().size();
  EXPECT_GT(waiting, OutputFeed::kWaitingLimitBytes / 2);
  EXPECT_LE(waiting, OutputFeed::kWaitingLimitBytes);
  const std::uint64_t next = offset;
  write_piece();
  EXPECT_THAT(client->take_waiting(), HasSubstr("\"offset\":" + std::to_string(next) + ","));
}

}  // namespace
}  // namespace dkron::api
