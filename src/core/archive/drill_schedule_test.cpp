#include "core/archive/drill_schedule.h"

#include <gtest/gtest.h>

#include "core/runner/test_support.h"
#include "core/state/backup/records.h"

namespace dkron::archive {
namespace {

class DrillScheduleTest : public testing::Test {
 protected:
  static constexpr Duration kInterval = minutes(4);

  DrillScheduleTest() { bench_.raise_version(state::kMaxClusterVersion); }

  DrillSchedule::Services services_of(const std::string& node, bool sees_backup) {
    const auto read = [this] {
      return bench_.row<store::Drills>(std::string(state::kDrillsKey)).value_or(store::Drills());
    };
    const auto submit = [this](const state::Write& write, const state::OnWritten& done) {
      const auto outcome = bench_.apply(
          {static_cast<std::uint16_t>(write.kind), state::kCommandVersion, 0, write.payload});
      done(outcome.code == ErrorCode::Ok ? Result<std::string>()
                                         : fail(outcome.code, outcome.message));
    };
    return {.loop = loop_,
            .clock = clock_,
            .node_name = node,
            .location = "location",
            .interval = kInterval,
            .read = read,
            .submit = submit,
            .is_leader = [] { return false; },
            .is_alive = [](const std::string&) { return true; },
            .find_backup = [sees_backup](const auto& done) { done(sees_backup); },
            .run = [this, node](const auto&) { drillers_.push_back(node); }};
  }
  void pass(Duration length) {
    for (const Instant end = clock_.wall() + length; clock_.wall() < end;) loop_.run_next_timer();
  }

  state::testing_support::Bench bench_;
  runner::testing_support::ManualClock clock_;
  runner::testing_support::ManualLoop loop_{clock_};
  std::vector<std::string> drillers_;
};

TEST_F(DrillScheduleTest, a_server_that_restarts_during_its_drill_does_not_hold_up_the_others) {
  std::optional<DrillSchedule> first(services_of("a", true));
  pass(seconds(30));
  const DrillSchedule second(services_of("b", true));
  pass(2 * kInterval);
  ASSERT_EQ(drillers_, std::vector<std::string>{"a"});
  first.emplace(services_of("a", false));
  pass(seconds(10));
  EXPECT_EQ(drillers_, (std::vector<std::string>{"a", "b"}));
}

}  // namespace
}  // namespace dkron::archive
