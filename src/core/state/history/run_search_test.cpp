#include <random>

#include "core/state/history/rules.h"
#include "core/state/history/run_search.h"
#include "core/state/invariants.h"
#include "core/state/test_support.h"
#include "lib/base/test_seed.h"

namespace dkron::state {
namespace {

using store::RunSummary;
using testing_support::kStart;

class RunIndex : public testing::Test {
 protected:
  void write(const std::vector<RunSummary>& runs) {
    Changes changes;
    Txn txn(bench.store.batch(), ++log_index, changes);
    for (const RunSummary& run : runs) index_run(txn, run);
    ASSERT_TRUE(write_run_index(txn));
    ASSERT_TRUE(bench.store.commit());
  }

  static RunSummary summary_at(std::int64_t ms, RunSummary::Outcome outcome) {
    RunSummary run;
    run.set_time(kStart * kSecondNs + ms * 1'000'000);
    run.set_outcome(outcome);
    return run;
  }

  std::vector<RunPosition> list_all(RunQuery rest) const {
    std::vector<RunPosition> all;
    while (true) {
      const RunPage page = search_runs(bench.store.reader(), rest).value();
      for (const RunSummary& run : page.runs) all.push_back({run.time(), run.uid()});
      if (!page.next) return all;
      rest.before = *page.next;
    }
  }

  testing_support::Bench bench;
  std::uint64_t log_index = 100;
  RunQuery query{testing_support::at(kStart + 1'000)};
};

TEST_F(RunIndex, pages_list_every_overlapping_run_once_and_in_order) {
  bench.raise_version(9);
  std::mt19937_64 random(test_seed());
  const auto below = [&random](std::uint64_t end) {
    return static_cast<std::int64_t>(random() % end);
  };
  std::vector<RunSummary> all;
  for (int entry = 0; entry < 60; ++entry) {
    for (int count = 0; count < 8; ++count) {
      all.push_back(
          summary_at(below(80) * 250, below(4) == 0 ? RunSummary::FAILED : RunSummary::SUCCESS));
      all.back().set_uid(all.size());
      all.back().set_length_ns(below(below(5) == 0 ? 200 : 3) * kSecondNs);
    }
    write({all.end() - 8, all.end()});
  }
  for (int round = 0; round < 60; ++round) {
    query.limit = 1 + random() % 40;
    query.budget = 1 + random() % 60;
    query.ended_since = (kStart + below(25)) * kSecondNs;
    query.before = {query.ended_since + below(20) * kSecondNs, UINT64_MAX};
    query.filter = [share = 1 + random() % 9](const RunSummary& run) {
      return run.uid() % share == 0;
    };
    query.outcomes = {below(2) == 0 ? RunSummary::SUCCESS : RunSummary::MISSED, RunSummary::FAILED};
    std::vector<RunPosition> expected;
    for (const RunSummary& run : all) {
      if (query.filter(run) && query.outcomes.contains(run.outcome()) &&
          run.time() <= query.before.time && run.time() + run.length_ns() >= query.ended_since)
        expected.push_back({run.time(), run.uid()});
    }
    std::ranges::sort(expected, std::greater<>());
    ASSERT_EQ(list_all(query), expected) << round;
  }
}

TEST_F(RunIndex, successes_displace_no_failure_and_old_rows_expire) {
  bench.raise_version(9);
  write({summary_at(0, RunSummary::FAILED)});
  for (std::int64_t minute = 1; minute <= 40; ++minute) {
    RunSummary large = summary_at(minute * 60'000, RunSummary::SUCCESS);
    large.mutable_job()->resize(std::size_t{1} << 20);
    write({large});
  }
  EXPECT_EQ(list_all(query).size(), 31U + 1);
  EXPECT_EQ(search_runs(bench.store.reader(), query)->complete_since, (kStart + 541) * kSecondNs);
  write({summary_at(31 * 86'400'000L, RunSummary::SUCCESS)});
  EXPECT_EQ(bench.count("y/r/"), 1U);
  EXPECT_TRUE(check_invariants(bench.store.reader())->empty());
}

// The reports of a recovery rely on it.
TEST_F(RunIndex, is_complete_although_an_open_run_had_a_result_before_its_first_row) {
  bench.raise_version(11);
  store::JobDefinition retried = testing_support::job_named("a");
  retried.set_retries(1);
  bench.set_job(retried);
  bench.set_job(testing_support::job_named("b"));
  for (const char* job : {"a", "b"}) {
    bench.launch(job, 1);
    bench.finish(job, 1, false);
  }
  const auto index = read_message<store::RunIndexState>(bench.store.reader(), kRunIndexKey).value();
  ASSERT_EQ(index.series_size(), kRunSeriesCount);
  for (const auto& series : index.series()) EXPECT_LT(series.complete_since(), kStart * kSecondNs);
}

TEST_F(RunIndex, runs_from_before_the_upgrade_and_late_results_are_listed) {
  const std::uint64_t uid = bench.set_job(testing_support::job_named("a"));
  query.jobs = [uid] { return std::vector{JobRef{uid, 0, "a"}}; };
  for (const int second : {1, 2, 3}) bench.launch("a", second);
  bench.finish("a", 1, false);
  EXPECT_EQ(bench.count("y/"), 0U);
  bench.raise_version(9);
  store::DoneCommand lost = bench.done_of("a", 2, false);
  lost.set_lost(true);
  bench.apply(Kind::Done, lost);
  bench.finish("a", 2, true);
  const RunPage page = search_runs(bench.store.reader(), query).value();
  ASSERT_EQ(page.runs.size(), 3U);
  EXPECT_EQ(page.runs[0].outcome(), RunSummary::RUNNING);
  EXPECT_EQ(page.runs[1].outcome(), RunSummary::SUCCESS);
  EXPECT_EQ(page.runs[2].outcome(), RunSummary::FAILED);
}

}  // namespace
}  // namespace dkron::state
