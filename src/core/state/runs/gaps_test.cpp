#include "core/state/runs/gaps.h"

#include <gtest/gtest.h>

#include "core/state/test_support.h"

namespace dkron::state {
namespace {

class Gaps : public testing::Test {
 protected:
  Gaps() { bench_.set_job(testing_support::job_named("a")); }

  void run(std::int64_t second) {
    bench_.launch("a", second);
    bench_.finish("a", second, true);
  }
  void skip(std::int64_t second) { bench_.launch("a", second, {}); }
  bool has_gap_since(std::int64_t second) const {
    return may_have_gap(last_gap_of(bench_.state("a")),
                        testing_support::at(testing_support::kStart + second));
  }

  testing_support::Bench bench_;
};

TEST_F(Gaps, a_time_without_a_run_is_a_gap_until_the_ledger_is_too_old) {
  bench_.raise_version(11);
  run(10);
  EXPECT_FALSE(has_gap_since(0));
  skip(20);
  run(30);
  EXPECT_TRUE(has_gap_since(20));
  EXPECT_FALSE(has_gap_since(21));
  run(std::int64_t{29} * 86'400);
  EXPECT_TRUE(has_gap_since(20));
  run(std::int64_t{31} * 86'400);
  EXPECT_FALSE(has_gap_since(0));
}

TEST_F(Gaps, any_row_of_an_earlier_cluster_version_may_be_one) {
  bench_.raise_version(10);
  EXPECT_FALSE(has_gap_since(0));
  skip(10);
  run(20);
  EXPECT_EQ(bench_.state("a").last_gap(), 0U) << "older servers do not know the field";
  EXPECT_TRUE(has_gap_since(10));
  bench_.raise_version(11);
  EXPECT_TRUE(has_gap_since(10));
  run(30);
  run(40);
  EXPECT_TRUE(has_gap_since(10));
  EXPECT_FALSE(has_gap_since(31));
}

}  // namespace
}  // namespace dkron::state
