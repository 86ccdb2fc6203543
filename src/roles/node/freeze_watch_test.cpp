#include "roles/node/node_runs_fixture.h"

namespace dkron::node::testing_support {
namespace {

using FrozenNode = NodeRunsTest;

TEST_F(FrozenNode, starts_only_the_runs_whose_deadline_has_not_passed) {
  ManualClock clock(system_clock().wall());
  Node node(runs_directory(), nullptr, seconds(5), clock);
  node.runs->resume();
  for (const std::uint64_t uid : {1U, 2U}) {
    RunOrder run = order(uid, "true");
    run.start_by = clock.wall() + minutes(uid == 1 ? 1 : 3);
    node.runs->start(run);
  }
  clock.advance(minutes(2));
  node.wait_for_results(2);
  for (const auto& [key, result] : node.finished) {
    EXPECT_EQ(result.success, key.uid == 2);
    EXPECT_EQ(result.output.starts_with("not started: node node1 was frozen"), key.uid == 1);
  }
}

}  // namespace
}  // namespace dkron::node::testing_support
