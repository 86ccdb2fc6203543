#include "lib/net/lanes.h"

#include <gtest/gtest.h>

#include <atomic>
#include <future>
#include <vector>

#include "lib/net/test_support.h"

namespace dkron::net {
namespace {

// Tasks that hang until they are released.
class Hanging {
 public:
  ~Hanging() { release(); }
  Task task() {
    return [begun = begun_, until = until_] {
      ++*begun;
      begun->notify_all();
      until.wait();
    };
  }
  void wait_begun(int count) {
    for (int begun = *begun_; begun < count; begun = *begun_) begun_->wait(begun);
  }
  int begun() const { return *begun_; }
  void release() {
    if (!std::exchange(is_released_, true)) release_.set_value();
  }

 private:
  std::promise<void> release_;
  std::shared_future<void> until_ = release_.get_future().share();
  // Tasks may outlive this object.
  std::shared_ptr<std::atomic<int>> begun_ = std::make_shared<std::atomic<int>>(0);
  bool is_released_ = false;
};

bool passes(Lanes& lanes, const std::string& lane) {
  const auto done = std::make_shared<std::promise<void>>();
  if (!lanes.try_post(lane, [done] { done->set_value(); })) return false;
  return done->get_future().wait_for(test::kPatience) == std::future_status::ready;
}

TEST(Lanes, a_lane_that_hangs_holds_up_no_other) {
  Lanes lanes(2);
  Hanging hanging;
  for (int i = 0; i < 100; ++i) ASSERT_TRUE(lanes.try_post("slow", hanging.task()));
  for (int i = 0; i < 100; ++i) ASSERT_TRUE(passes(lanes, "quick"));
  hanging.wait_begun(2);
  EXPECT_EQ(hanging.begun(), 2);
  hanging.release();
  EXPECT_TRUE(passes(lanes, "slow"));
}

TEST(Lanes, more_of_them_than_threads_take_turns) {
  Lanes lanes(1);
  std::atomic<int> done = 0;
  for (int i = 0; i < 1'000; ++i) {
    ASSERT_TRUE(lanes.try_post(std::to_string(i % 10), [&done] {
      ++done;
      done.notify_all();
    }));
  }
  for (int now = done; now < 1'000; now = done) done.wait(now);
}

TEST(Lanes, one_that_is_full_says_no_for_itself) {
  Lanes lanes(2);
  Hanging hanging;
  for (std::size_t i = 0; i < Lanes::kSideBySide + Lanes::kQueueLimit; ++i)
    ASSERT_TRUE(lanes.try_post("slow", hanging.task()));
  EXPECT_FALSE(lanes.try_post("slow", [] {}));
  EXPECT_TRUE(passes(lanes, "quick"));
  hanging.release();
}

TEST(Lanes, one_whose_tasks_hold_too_much_says_no_for_itself) {
  Lanes lanes(2);
  Hanging hanging;
  constexpr std::size_t kHalf = Lanes::kLaneBytes / 2;
  for (int i = 0; i < 2; ++i) ASSERT_TRUE(lanes.try_post("slow", hanging.task(), kHalf));
  EXPECT_FALSE(lanes.try_post(
      "slow", [] {}, 1));
  EXPECT_TRUE(passes(lanes, "quick"));
  hanging.release();
  lanes.wait_idle(test::kPatience);
  EXPECT_TRUE(lanes.try_post(
      "slow", [] {}, 2 * kHalf));
}

TEST(Lanes, all_of_them_hold_a_limited_number_of_bytes) {
  Lanes lanes(1);
  Hanging hanging;
  std::size_t taken = 0;
  while (lanes.try_post(std::to_string(taken), hanging.task(), Lanes::kLaneBytes)) ++taken;
  EXPECT_EQ(taken, Lanes::kAllBytes / Lanes::kLaneBytes);
  hanging.release();
}

TEST(Lanes, are_idle_when_all_is_done_that_tasks_have_posted) {
  Lanes lanes(1);
  std::atomic<bool> is_done = false;
  ASSERT_TRUE(lanes.try_post(
      "a", [&] { EXPECT_TRUE(lanes.try_post("b", [&is_done] { is_done = true; })); }));
  lanes.wait_idle(test::kPatience);
  EXPECT_TRUE(is_done);
}

TEST(Lanes, their_end_finishes_running_tasks_and_drops_waiting_ones) {
  Hanging hanging;
  bool was_accepted = true;
  auto lanes = std::make_unique<Lanes>(1);
  for (int i = 0; i < 2; ++i) ASSERT_TRUE(lanes->try_post("a", hanging.task()));
  hanging.wait_begun(2);
  // The waiting task is dropped while the others run, and its destructor may come back.
  const auto on_drop = [&, raw = lanes.get()](void*) {
    was_accepted = raw->try_post("b", [] {});
    hanging.release();
  };
  std::shared_ptr<void> last(nullptr, on_drop);
  ASSERT_TRUE(lanes->try_post("a", [last] { FAIL() << "dropped"; }));
  last.reset();
  lanes.reset();
  EXPECT_FALSE(was_accepted);
}

}  // namespace
}  // namespace dkron::net
