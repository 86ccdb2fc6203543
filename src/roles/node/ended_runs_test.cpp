#include <gtest/gtest.h>

#include "roles/node/ended_runs.h"

namespace dkron::node {

TEST(EndedRuns, a_run_whose_values_are_forgotten_is_no_success) {
  EndedRuns runs;
  EndedRun run;
  run.success = true;
  run.values = std::make_shared<const model::Values>(model::Values{{"rows", "7"}});
  for (std::uint64_t uid = 0; uid <= EndedRuns::kWithValuesLimit; ++uid) runs.add({uid}, run);
  const model::Execution oldest = runs.find_result({0}).value_or(model::Execution());
  EXPECT_TRUE(oldest.lost && !oldest.success);
  EXPECT_EQ(runs.find_result({1}).value_or(oldest).values, *run.values);
}

}  // namespace dkron::node
