#include <optional>

#include "core/state/test_support.h"

namespace dkron::state {
namespace {

namespace keys = store::keys;
using store::LedgerRow;
using testing_support::at;
using testing_support::Bench;
using testing_support::job_named;
using testing_support::kStart;

class Admission : public testing::Test {
 protected:
  void add(const std::string& name, const std::string& concurrency, const std::string& key,
           const std::string& scope = "") {
    auto job = job_named(name);
    job.set_concurrency(concurrency);
    job.set_concurrency_key(key);
    job.set_concurrency_scope(scope);
    bench_.set_job(job);
  }
  // What the leader does with the turns that were given by now; the names of those that ran.
  std::string take_turns(const std::vector<std::string>& targets = {"n1"}) {
    std::string ran;
    std::vector<store::FollowUp> turns;
    for (auto it = bench_.store.rows().lower_bound("f/");
         it != bench_.store.rows().end() && it->first.starts_with("f/"); ++it)
      turns.emplace_back().ParseFromString(it->second);
    for (const store::FollowUp& turn : turns) {
      store::DependentRunCommand run;
      run.set_name(turn.children(0));
      run.set_parent_uid(turn.uid());
      run.set_parent_group(turn.group());
      run.set_group(++last_group_);
      for (const std::string& target : targets) run.add_targets(target);
      model::set_time(run.mutable_now(), at(kStart + 100));
      store::LaunchAnswer answer;
      answer.ParseFromString(bench_.apply(Kind::DependentRun, run).payload);
      if (answer.launched()) ran += run.name();
    }
    return ran;
  }
  void remove(const std::string& name) {
    store::DeleteJobCommand command;
    command.set_name(name);
    EXPECT_EQ(bench_.apply(Kind::DeleteJob, command).code, ErrorCode::Ok);
  }
  std::vector<std::string> nodes_of(const std::string& name, std::int64_t group) const {
    std::vector<std::string> nodes;
    const auto row =
        bench_.row<store::OpenGroup>(keys::group(bench_.definition(name).uid(), group));
    if (!row) return nodes;
    for (const auto& target : row->targets()) nodes.push_back(target.node());
    return nodes;
  }

  Bench bench_;
  std::int64_t last_group_ = 1'000;
};

TEST_F(Admission, a_launch_that_waits_for_conflicts_is_refused_and_stays_due) {
  bench_.raise_version(9);
  add("a", "forbid", "db");
  add("b", "forbid", "db");
  ASSERT_TRUE(bench_.launch("a", 10).launched());
  bench_.aim_at("b", 11);
  store::LaunchCommand launch = bench_.launch_of("b", 11);
  launch.set_waits_for_conflicts(true);
  EXPECT_EQ(bench_.apply(Kind::Launch, launch).code, ErrorCode::Canceled);
  EXPECT_TRUE(bench_.ledger("b").empty());
  bench_.finish("a", 10, true);
  EXPECT_EQ(bench_.apply(Kind::Launch, launch).code, ErrorCode::Ok);
  EXPECT_EQ(bench_.ledger("b").at(0).outcome(), LedgerRow::LAUNCHED);
}

TEST_F(Admission, jobs_with_one_key_exclude_each_other) {
  add("a", "forbid", "db");
  add("b", "forbid", "db");
  add("c", "forbid", "other");
  EXPECT_TRUE(bench_.launch("a", 10).launched());
  EXPECT_EQ(bench_.launch("b", 11).reason(), LedgerRow::CONCURRENCY);
  EXPECT_EQ(bench_.ledger("b")[0].blocked_by(), 10);
  EXPECT_EQ(bench_.ledger("b")[0].blocked_by_job(), "a");
  EXPECT_TRUE(bench_.launch("c", 12).launched());
  bench_.finish("a", 10, false);
  EXPECT_TRUE(bench_.launch("b", 13).launched());
  EXPECT_EQ(bench_.launch("a", 14).reason(), LedgerRow::CONCURRENCY);
}

TEST_F(Admission, a_run_by_hand_counts_for_the_key_and_may_respect_it) {
  add("a", "forbid", "db");
  add("b", "forbid", "db");
  store::ManualRunCommand run;
  run.set_name("a");
  run.set_group(5);
  run.add_targets("n1");
  bench_.apply(Kind::ManualRun, run);
  EXPECT_EQ(bench_.launch("b", 10).reason(), LedgerRow::CONCURRENCY);
  run.set_name("b");
  run.set_respect_concurrency(true);
  const auto refused = bench_.apply(Kind::ManualRun, run);
  EXPECT_EQ(refused.code, ErrorCode::Conflict);
  EXPECT_EQ(refused.message, "job a is already running, concurrency policy forbids another run");
}

TEST_F(Admission, who_waits_longest_for_the_key_has_its_turn_first) {
  for (const char* name : {"a", "b", "c"}) add(name, "queue", "db");
  bench_.launch("b", 10);
  EXPECT_EQ(bench_.launch("c", 11).reason(), LedgerRow::QUEUED);
  EXPECT_EQ(bench_.launch("a", 12).reason(), LedgerRow::QUEUED);
  EXPECT_EQ(bench_.launch("a", 13).reason(), LedgerRow::CONCURRENCY);
  EXPECT_EQ(take_turns(), "");
  bench_.finish("b", 10, true);
  EXPECT_EQ(take_turns(), "c");
  EXPECT_EQ(bench_.ledger("c")[0].outcome(), LedgerRow::LATE);
  bench_.finish("c", last_group_, true);
  EXPECT_EQ(take_turns(), "a");
  bench_.finish("a", last_group_, true);
  EXPECT_EQ(bench_.count("f/"), 0U);
}

TEST_F(Admission, a_turn_that_is_not_taken_is_the_next_ones) {
  for (const char* name : {"a", "b", "c"}) add(name, "queue", "db");
  bench_.launch("a", 10);
  bench_.launch("b", 11);
  bench_.launch("c", 12);
  bench_.finish("a", 10, true);
  EXPECT_EQ(take_turns({}), "");  // No node for b.
  EXPECT_EQ(take_turns(), "c");
}

TEST_F(Admission, nobody_waits_for_a_job_that_left_the_key) {
  for (const char* name : {"a", "b", "c"}) add(name, "queue", "db");
  bench_.launch("a", 10);
  bench_.launch("b", 11);
  add("a", "queue", "");
  EXPECT_EQ(take_turns(), "b");
  bench_.launch("c", 12);
  remove("b");
  EXPECT_EQ(take_turns(), "c");
  // And whoever leaves waits for nobody.
  bench_.launch("a", 13);
  add("a", "queue", "db");
  add("a", "queue", "own");
  EXPECT_EQ(take_turns(), "");  // Its first run is still under way.
  bench_.finish("a", 10, true);
  EXPECT_EQ(take_turns(), "a");
  remove("a");
  remove("c");
  EXPECT_EQ(bench_.count("k/"), 0U);
}

TEST_F(Admission, with_scope_node_a_run_takes_the_nodes_that_are_free) {
  add("a", "forbid", "", "node");
  bench_.launch("a", 10, {"n1"});
  EXPECT_TRUE(bench_.launch("a", 11, {"n1", "n2"}).launched());
  EXPECT_EQ(nodes_of("a", 11), std::vector<std::string>{"n2"});
  bench_.aim_at("a", 12);
  auto launch = bench_.launch_of("a", 12, {"n1"});
  for (const char* node : {"n2", "n3", "n4"}) {
    launch.add_others(node);
    launch.add_other_journals(7);
  }
  bench_.apply(Kind::Launch, launch);
  EXPECT_EQ(nodes_of("a", 12), std::vector<std::string>{"n3"});
  EXPECT_EQ(bench_.launch("a", 13, {"n1", "n2"}).reason(), LedgerRow::CONCURRENCY);
  EXPECT_EQ(bench_.ledger("a")[0].blocked_by(), 10);
}

TEST_F(Admission, a_node_is_free_when_the_run_is_over_there) {
  add("a", "queue", "", "node");
  bench_.launch("a", 10, {"n1", "n2"});
  EXPECT_EQ(bench_.launch("a", 11, {"n1"}).reason(), LedgerRow::QUEUED);
  bench_.finish("a", 10, true, "n2");
  EXPECT_EQ(take_turns({"n1"}), "");
  EXPECT_TRUE(bench_.state("a").is_queued());
  bench_.finish("a", 10, true, "n1");
  EXPECT_EQ(take_turns({"n1"}), "a");
}

TEST_F(Admission, a_key_with_scope_node_is_one_for_each_node) {
  add("a", "forbid", "disk", "node");
  add("b", "forbid", "disk", "node");
  add("all", "forbid", "disk");
  bench_.launch("a", 10, {"n1"});
  EXPECT_EQ(bench_.launch("b", 11, {"n1"}).reason(), LedgerRow::CONCURRENCY);
  EXPECT_TRUE(bench_.launch("b", 12, {"n2"}).launched());
  EXPECT_EQ(bench_.launch("all", 13, {"n3"}).reason(), LedgerRow::CONCURRENCY);
  bench_.finish("a", 10, true);
  bench_.finish("b", 12, true, "n2");
  EXPECT_TRUE(bench_.launch("all", 14, {"n3"}).launched());
  EXPECT_EQ(bench_.launch("b", 15, {"n1"}).reason(), LedgerRow::CONCURRENCY);
}

TEST_F(Admission, a_retry_moves_to_no_node_that_is_taken) {
  auto job = job_named("a");
  job.set_concurrency("forbid");
  job.set_concurrency_scope("node");
  job.set_retries(1);
  const auto uid = bench_.set_job(job);
  bench_.launch("a", 10, {"n1"});
  bench_.launch("a", 11, {"n2"});
  bench_.finish("a", 10, false);
  store::RetryCommand retry;
  retry.set_uid(uid);
  retry.set_group(10);
  retry.set_node("n1");
  retry.set_attempt(2);
  for (const char* node : {"n2", "n3"}) {
    retry.add_others(node);
    retry.add_other_journals(7);
  }
  bench_.apply(Kind::Retry, retry);
  EXPECT_EQ(nodes_of("a", 10), std::vector<std::string>{"n3"});
}

}  // namespace
}  // namespace dkron::state
