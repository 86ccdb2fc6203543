#include "coordination/cluster/health/job_coverage.h"

#include "coordination/cluster/test_support.h"
#include "core/state/test_support.h"
#include "domain/model/rows.h"

namespace dkron::cluster {
namespace {

class JobCoverageTest : public testing::Test {
 protected:
  void save(const std::string& name, const std::string& pool, bool is_disabled = false) {
    model::Job job = model::to_job(state::testing_support::job_named(name), {});
    job.tags = model::StringMap{{"pool", pool}};
    job.disabled = is_disabled;
    bench_.set_job(model::to_definition(job));
    announce(name);
  }
  void announce(const std::string& name) {
    coverage_.on_job_saved(
        std::make_shared<std::string>(bench_.store.rows().at(store::keys::definition(name))));
  }

  std::string cause_after(Duration time) {
    for (; time > Duration(0); time -= JobCoverage::kTick) {
      loop_.pass(JobCoverage::kTick);
      for (; !workers_.tasks.empty(); workers_.tasks.pop_front(), ++reads_) {
        workers_.tasks.front()();
        loop_.run();
      }
    }
    return coverage_.findings().empty() ? "" : coverage_.findings().front().cause;
  }

  testing_support::ManualClock clock_;
  testing_support::ManualLoop loop_{clock_};
  runner::testing_support::ManualWorkers workers_;
  state::testing_support::Bench bench_;
  PeerTable peers_{clock_, "global"};
  const gossip::Member web_ = testing_support::member("a1", {{"pool", "web"}});
  int reads_ = 0;
  JobCoverage coverage_{{loop_, clock_, workers_, bench_.store, peers_,
                         [this](const model::Job& job, const needs::Needs&) {
                           return !peers_.select(job.tags, system_random()).empty();
                         }}};
};

TEST_F(JobCoverageTest, follows_the_nodes_and_does_not_scan_while_all_jobs_have_one) {
  for (int i = 0; i < 2'001; ++i) save("job" + std::to_string(i), "web");
  EXPECT_EQ(cause_after(seconds(9)), "") << "the agents may still be joining";
  peers_.apply(web_);
  EXPECT_EQ(cause_after(seconds(5)), "");
  reads_ = 0;
  save("job1", "web:1");
  EXPECT_EQ(cause_after(minutes(5)), "");
  EXPECT_EQ(reads_, 1);

  peers_.apply(testing_support::failed(web_));
  EXPECT_EQ(cause_after(seconds(2)), "") << "the agent may be restarting";
  EXPECT_EQ(cause_after(seconds(2)), "no live node can run 2001 enabled jobs");
  EXPECT_EQ(coverage_.findings().at(0).jobs.size(), JobCoverage::kExampleJobs);
  peers_.apply(web_);
  EXPECT_EQ(cause_after(seconds(1)), "");
}

TEST_F(JobCoverageTest, a_restarted_server_warns_at_once_and_gives_the_nodes_time_to_join) {
  for (int i = 0; i < 20; ++i) save("job" + std::to_string(i), "web");
  JobCoverage restarted({loop_, clock_, workers_, bench_.store, peers_,
                         [](const model::Job&, const needs::Needs&) { return false; }},
                        20);
  EXPECT_TRUE(restarted.is_unchecked());
  cause_after(JobCoverage::kTick);
  EXPECT_FALSE(restarted.is_unchecked());
  for (Duration age = JobCoverage::kTick; age < seconds(15); age += JobCoverage::kTick) {
    EXPECT_EQ(restarted.findings().at(0).code,
              age < JobCoverage::kStartGrace ? "nodes_joining" : "jobs_without_node");
    cause_after(JobCoverage::kTick);
  }
  EXPECT_EQ(restarted.findings().at(0).known_jobs.size(), 20U);
}

TEST_F(JobCoverageTest, many_jobs_are_unchecked_until_the_first_regular_scan) {
  save("job", "web");
  JobCoverage restarted({loop_, clock_, workers_, bench_.store, peers_,
                         [](const model::Job&, const needs::Needs&) { return false; }},
                        JobCoverage::kEarlyScanJobs + 1);
  cause_after(seconds(6));
  EXPECT_TRUE(restarted.is_unchecked());
  EXPECT_EQ(reads_, 0);
  cause_after(seconds(1));
  EXPECT_EQ(restarted.findings().at(0).code, "nodes_joining");
  cause_after(seconds(4));
  EXPECT_EQ(restarted.findings().at(0).code, "jobs_without_node");
}

TEST_F(JobCoverageTest, reads_many_saved_jobs_in_pages_instead_of_scanning) {
  peers_.apply(web_);
  save("job", "web");
  EXPECT_EQ(cause_after(seconds(15)), "");
  reads_ = 0;
  for (std::size_t i = 0; i < 3 * kJobsPerRead; ++i) announce("job");
  save("last", "typo");
  EXPECT_EQ(cause_after(JobCoverage::kTick), "");
  EXPECT_EQ(reads_, 3);
  EXPECT_EQ(cause_after(seconds(5)), "no live node can run 1 enabled job");
}

TEST_F(JobCoverageTest, scans_instead_of_keeping_too_many_definitions) {
  EXPECT_EQ(cause_after(seconds(15)), "");
  const auto large = std::make_shared<const std::string>(model::kJobLimitBytes, 'x');
  for (int i = 0; i < 1'000; ++i) coverage_.on_job_saved(large);
  EXPECT_LT(large.use_count(), 100);
  save("last", "typo");
  EXPECT_EQ(cause_after(seconds(5)), "no live node can run 1 enabled job");
  EXPECT_EQ(large.use_count(), 1);
}

TEST_F(JobCoverageTest, follows_edits_even_after_the_workers_were_busy) {
  EXPECT_EQ(cause_after(seconds(15)), "");
  workers_.is_busy = true;
  save("job", "typo");
  EXPECT_EQ(cause_after(seconds(1)), "");
  workers_.is_busy = false;
  EXPECT_EQ(cause_after(seconds(5)), "no live node can run 1 enabled job");
  save("job", "typo", true);
  EXPECT_EQ(cause_after(seconds(1)), "");
}

}  // namespace
}  // namespace dkron::cluster
