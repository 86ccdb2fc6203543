#include "tools/migrate/rest_cluster.h"

#include <gtest/gtest.h>

namespace dkron::migrate {
namespace {

TEST(RestCluster, reads_the_clock_from_the_change_of_the_date_header) {
  ManualClock clock(Instant::from_unix(0));
  const Duration skew = milliseconds(12'340);
  const auto send = [&](const auto&, const auto&, const auto&) {
    clock.advance(milliseconds(5));
    const std::string second = std::to_string((clock.wall() + skew).unix_seconds());
    return Response{200, "", "Thu, 01 Jan 1970 00:00:" + second + " GMT"};
  };
  RestCluster cluster("the source", send, clock);
  ASSERT_TRUE(cluster.measure_clock([&clock](Duration length) { clock.advance(length); }));
  EXPECT_LT(std::chrono::abs(cluster.now() - clock.wall() - skew), milliseconds(50));
}

TEST(RestCluster, a_running_execution_has_no_end_in_any_time_zone) {
  const auto send = [](const auto&, const auto&, const auto&) {
    return Response{200, R"([{"finished_at":"0000-12-31T23:45:16-00:14"},
                             {"finished_at":"0001-01-01T09:18:59+09:18"}])"};
  };
  const auto executions = RestCluster("the source", send, system_clock()).executions("a").value();
  ASSERT_EQ(executions.size(), 2U);
  EXPECT_TRUE(executions[0].finished_at.is_zero() && executions[1].finished_at.is_zero());
}

TEST(RestCluster, splits_history_by_count_and_by_size) {
  int requests = 0;
  const auto send = [&requests](const auto&, const auto&, const auto&) {
    ++requests;
    return Response{200};
  };
  RestCluster cluster("this cluster", send, system_clock());
  std::vector<model::Execution> executions(101);
  ASSERT_TRUE(cluster.import_history({}, executions, Counting::Raise));
  EXPECT_EQ(requests, 2);
  executions.resize(5);
  for (model::Execution& execution : executions) execution.output.assign(256'000, 'x');
  ASSERT_TRUE(cluster.import_history({}, executions, Counting::Raise));
  EXPECT_EQ(requests, 2 + 3);
}

}  // namespace
}  // namespace dkron::migrate
