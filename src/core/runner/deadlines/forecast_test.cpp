#include "core/runner/deadlines/forecast.h"

#include <gmock/gmock.h>
#include <google/protobuf/text_format.h>

namespace dkron::runner {
namespace {

Instant forecast_minute(int minute) {
  return Instant::from_unix(1'800'000'000) + minutes(minute);
}

TEST(Forecast, a_running_attempt_is_compared_with_the_longer_ones_but_not_with_outliers) {
  const RecentDurations recent{{minutes(40), minutes(45), minutes(50), minutes(60), minutes(300)}};
  for (const auto& [now, end] : {std::pair(0, 45), {55, 60}, {62, 64}, {100, 115}}) {
    EXPECT_EQ(forecast_attempt(recent, forecast_minute(0), {forecast_minute(now)}),
              forecast_minute(end));
  }
}

TEST(Forecast, the_slowest_parent_is_critical_unless_any_parent_is_enough) {
  store::PipelineGraph row;
  ASSERT_TRUE(google::protobuf::TextFormat::ParseFromString(
      "steps: [{}, {parents: 0}, {parents: 0}, {parents: [1, 2]}, "
      "{parents: [1, 2] needs_any: true}]",
      &row));
  std::vector<StepFacts> facts(5, {.typical = minutes(10), .has_durations = true});
  facts[2].typical = minutes(30);
  const auto steps =
      forecast_steps(state::PipelineGraph(row), facts, forecast_minute(0), {forecast_minute(0)});
  EXPECT_EQ(steps[3].expected_end(), forecast_minute(50));
  EXPECT_THAT(critical_path(steps, 3), testing::ElementsAre(0, 2, 3));
  EXPECT_EQ(steps[4].expected_end(), forecast_minute(30));
  EXPECT_THAT(critical_path(steps, 4), testing::ElementsAre(0, 1, 4));
}

}  // namespace
}  // namespace dkron::runner
