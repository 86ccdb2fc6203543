#include "core/runner/report.h"

#include <gtest/gtest.h>

#include "store.pb.h"

namespace dkron::runner {
namespace {

TEST(Report, whatever_a_node_sends_fits_into_an_entry) {
  model::Execution execution;
  execution.attempt = 1;
  execution.output = std::string(2'000'000, 'x') + "end";
  execution.canceled_by = std::string(2'000'000, '\xff');
  const raft::Command command = done_command(1, execution, Instant(), system_random());
  EXPECT_LT(command.payload.size(), raft::Node::kEntryLimitBytes);
  store::DoneCommand done;
  ASSERT_TRUE(done.ParseFromString(command.payload));
  EXPECT_TRUE(done.output().ends_with("end"));
  EXPECT_TRUE(done.output_truncated());
  EXPECT_EQ(done.output_bytes(), 2'000'003U);
}

}  // namespace
}  // namespace dkron::runner
