#include "roles/leader/notifications/memory_courier.h"

#include <gmock/gmock.h>

#include <deque>
#include <optional>
#include <utility>
#include <vector>

#include "core/runner/test_support.h"

namespace dkron::leader {
namespace {

class MemoryCourierTest : public testing::Test {
 protected:
  void add(const std::string& destination = "a", std::size_t size_bytes = 0) {
    const auto send = [this](const std::atomic<bool>&) -> notify::SendResult {
      tried_at_.push_back(clock_.steady() / seconds(1));
      if (error_) return std::unexpected(*error_);
      return "status 200";
    };
    courier_.add({"webhook", destination, size_bytes, send}, "job");
  }
  void pass(Duration length) {
    for (; length > Duration(0); length -= seconds(1)) {
      for (; !tasks_.empty(); tasks_.pop_front()) tasks_.front()();
      loop_.pass(seconds(1));
    }
  }
  void fail_with(ErrorCode code, std::optional<Duration> retry_after = {}) {
    error_ = notify::SendError{{code, "failed"}, retry_after};
  }

  runner::testing_support::ManualClock clock_;
  runner::testing_support::ManualLoop loop_{clock_};
  telemetry::Metrics metrics_;
  std::deque<Task> tasks_;
  std::optional<notify::SendError> error_;
  std::vector<std::int64_t> tried_at_;
  MemoryCourier courier_{
      {loop_, clock_, [this](const std::string&, Task task) { tasks_.push_back(std::move(task)); },
       metrics_.counter("lost")}};
};

TEST_F(MemoryCourierTest, tries_five_times_within_about_seven_minutes) {
  fail_with(ErrorCode::Unavailable);
  add();
  pass(hours(1));
  EXPECT_THAT(tried_at_, testing::ElementsAre(0, 2, 12, 72, 432));
}

TEST_F(MemoryCourierTest, failing_messages_neither_delay_a_new_one_nor_lose_tries_by_it) {
  fail_with(ErrorCode::Unavailable);
  for (int i = 0; i < 20; ++i) add();
  pass(seconds(20));
  error_.reset();
  tried_at_.clear();
  add();
  pass(seconds(20));
  EXPECT_THAT(tried_at_, testing::ElementsAre(20));
}

TEST_F(MemoryCourierTest, does_not_repeat_a_refused_message) {
  fail_with(ErrorCode::NotFound);
  add();
  pass(minutes(1));
  EXPECT_EQ(tried_at_.size(), 1U);
}

TEST_F(MemoryCourierTest, follows_a_throttling_receiver_for_fifteen_minutes) {
  fail_with(ErrorCode::Unavailable, minutes(2));
  add();
  pass(hours(1));
  EXPECT_THAT(tried_at_, testing::ElementsAre(0, 120, 240, 360, 480, 600, 720, 840));
}

TEST_F(MemoryCourierTest, sends_two_at_a_time_to_each_destination) {
  for (const char* destination : {"a", "a", "a", "b"}) add(destination);
  EXPECT_EQ(tasks_.size(), 3U);
  pass(seconds(1));
  EXPECT_EQ(tried_at_.size(), 4U);
}

TEST_F(MemoryCourierTest, a_full_destination_loses_only_its_own_new_messages) {
  add("a", MemoryCourier::kBytesLimit);
  add("a", 1);
  add("b", 1);
  pass(seconds(1));
  EXPECT_EQ(tried_at_.size(), 2U);
  add("a", 1);
  pass(seconds(1));
  EXPECT_EQ(tried_at_.size(), 3U);
}

}  // namespace
}  // namespace dkron::leader
