#include "core/state/test_support.h"
#include "core/state/views.h"

namespace dkron::state {
namespace {

class ExecutionRows : public testing::Test {
 protected:
  void SetUp() override {
    auto job = testing_support::job_named("a");
    job.set_keep_executions(4);
    uid_ = bench_.set_job(job);
  }
  // Returns whether the output got a row of its own.
  bool run(bool success, const std::string& output) {
    bench_.launch("a", ++group_);
    store::DoneCommand done = bench_.done_of("a", group_, success);
    done.set_output(output);
    EXPECT_EQ(bench_.apply(Kind::Done, done).code, ErrorCode::Ok);
    model::Execution execution;
    execution.group = group_;
    execution.node_name = "n1";
    EXPECT_TRUE(read_output(bench_.store.reader(), uid_, &execution));
    EXPECT_EQ(execution.output, output);
    EXPECT_EQ(bench_.state("a").execution_count(), bench_.count("x/"));
    return bench_.store.rows().contains(store::keys::output(uid_, group_, "n1", 1));
  }

  testing_support::Bench bench_;
  std::uint64_t uid_ = 0;
  std::int64_t group_ = 0;
};

TEST_F(ExecutionRows, only_a_short_success_shares_its_row_and_only_from_version_10) {
  bench_.raise_version(9);
  EXPECT_TRUE(run(true, "short"));
  bench_.raise_version(10);
  EXPECT_FALSE(run(true, std::string(256, '\xff')));
  EXPECT_TRUE(run(true, std::string(257, 'x')));
  EXPECT_TRUE(run(false, "short"));
}

TEST_F(ExecutionRows, trimming_leaves_no_output_of_either_form) {
  bench_.raise_version(10);
  for (int i = 0; i < 10; ++i) run(i % 2 == 0, "mixed");
  for (int i = 0; i < 6; ++i) run(true, "short");
  EXPECT_EQ(bench_.count("o/"), 0U);
}

}  // namespace
}  // namespace dkron::state
