// The doubt that a recovery leaves, for each kind of work, and how reports end it.
#include "core/state/reports/pipeline_fixture.h"
#include "core/state/start/doubt.h"

namespace dkron::state::testing_support {
namespace {

// The nodes n1 and n2 have the tags kind=n1 and kind=n2. The recovery is at second 15.
class AfterRecovery : public ReportedPipelines {
 protected:
  using Lines = std::vector<std::string>;

  AfterRecovery() {
    store::UpdateRosterCommand roster;
    for (const char* name : {"n1", "n2"}) {
      store::RosterNode& node = *roster.add_nodes();
      node.set_name(name);
      node.set_journal(7);
      node.add_tags()->set_name("kind");
      node.mutable_tags(0)->set_value(name);
    }
    bench_.apply(Kind::UpdateRoster, roster);
  }

  static store::JobDefinition pinned(store::JobDefinition job, const std::string& node) {
    (*job.mutable_tags()->mutable_entries())["kind"] = node + ":1";
    return job;
  }
  void recover(std::int64_t stopped = 15) {
    store::RecordRecoveryCommand record;
    record.mutable_recovery()->set_node("east");
    model::set_time(record.mutable_recovery()->mutable_at(), at(kStart + 15));
    model::set_time(record.mutable_recovery()->mutable_stopped_at(), at(kStart + stopped));
    ASSERT_EQ(bench_.apply(Kind::RecordRecovery, record).code, ErrorCode::Ok);
    now_ = 20;
  }
  void hear(const std::string& node, bool has_results = true, std::int64_t last_launch = 0) {
    store::RecordJournalsCommand record;
    record.add_journals()->set_node(node);
    record.mutable_journals(0)->set_id(7);
    model::set_time(record.mutable_journals(0)->mutable_last_launch(), at(kStart + last_launch));
    record.set_has_results(has_results);
    model::set_time(record.mutable_now(), at(kStart + now_));
    ASSERT_EQ(bench_.apply(Kind::RecordJournals, record).code, ErrorCode::Ok);
  }
  Instant doubt_end(const store::JobDefinition& job, const DoubtScope& scope = {}) {
    return find_doubt_end(reader(), find_lost_history(reader()).value().value(), job, scope)
        .value();
  }
  bool launches(std::int64_t second) {
    bench_.aim_at("a", second);
    store::LaunchCommand command = bench_.launch_of("a", second);
    command.set_group(group_at(now_));
    model::set_time(command.mutable_next(), at(kStart + 100'000));
    model::set_time(command.mutable_now(), at(kStart + now_));
    store::LaunchAnswer answer;
    EXPECT_TRUE(answer.ParseFromString(bench_.apply(Kind::Launch, command).payload));
    return answer.launched();
  }
  bool is_running_job(const std::string& job) {
    return bench_.count(store::keys::groups_of(bench_.definition(job).uid())) > 0;
  }
  bool is_requested() { return owed().at(0).progress() != OwedEntry::IDLE; }
  void fail_with_retry(Duration delay) {
    job_.set_retries(1);
    job_.mutable_retry_pauses()->set_delay_ns(delay.count());
    job_.mutable_retry_pauses()->set_max_delay_ns(delay.count());
    job_.mutable_retry_pauses()->set_factor_percent(100);
    bench_.set_job(job_);
    launch(10);
    end(End::Failure);
  }
};

TEST(CouldRun, follows_the_tags_and_the_executors_of_a_node) {
  store::RosterNode node;
  node.add_tags()->set_name("kind");
  node.mutable_tags(0)->set_value("web");
  store::JobDefinition job;
  job.set_executor("shell");
  EXPECT_TRUE(could_run(node, job));
  (*job.mutable_tags()->mutable_entries())["Kind"] = "web:2";
  EXPECT_TRUE(could_run(node, job));
  node.set_executors("http,shell");
  EXPECT_TRUE(could_run(node, job));
  node.set_executors("http");
  EXPECT_FALSE(could_run(node, job));
  node.clear_executors();
  (*job.mutable_tags()->mutable_entries())["gpu"] = "yes";
  EXPECT_FALSE(could_run(node, job));
  node.set_is_unknown(true);
  EXPECT_TRUE(could_run(node, job));
}

TEST_F(AfterRecovery, doubt_lasts_until_the_last_node_that_could_have_run_the_job_has_reported) {
  recover();
  const Instant until = at(kStart + 15);
  EXPECT_EQ(doubt_end(job_), until);
  EXPECT_EQ(doubt_end(pinned(job_, "n3")), Instant());
  hear("n1", false);
  EXPECT_EQ(doubt_end(pinned(job_, "n1")), Instant());
  EXPECT_EQ(doubt_end(pinned(job_, "n1"), {.needs_results = true}), until);
  hear("n1");
  EXPECT_EQ(doubt_end(pinned(job_, "n1"), {.needs_results = true}), Instant());
  EXPECT_EQ(doubt_end(job_), until);
  hear("n2");
  EXPECT_EQ(doubt_end(job_), Instant());
}

TEST_F(AfterRecovery, a_due_time_is_owed_and_its_policy_continues_once_the_nodes_have_reported) {
  recover();
  EXPECT_FALSE(launches(10));
  hear("n1");
  EXPECT_EQ(owed_steps(), Lines{" may_have_run"});
  EXPECT_FALSE(is_requested());
  hear("n2");
  EXPECT_EQ(owed_steps(), Lines{" missed"});
  EXPECT_TRUE(is_requested());
}

TEST_F(AfterRecovery, a_time_whose_window_has_closed_meanwhile_is_only_owed) {
  recover();
  EXPECT_FALSE(launches(10));
  now_ = 200'000;
  for (const char* node : {"n1", "n2"}) hear(node);
  EXPECT_EQ(owed_steps(), Lines{" missed"});
  EXPECT_FALSE(is_requested());
}

TEST_F(AfterRecovery, a_time_after_the_stop_starts_unless_a_node_contradicts_the_stated_time) {
  recover(11);
  EXPECT_FALSE(launches(11));
  EXPECT_TRUE(launches(12));
  ++now_;
  hear("n1", false, 13);
  EXPECT_FALSE(launches(14));
  EXPECT_TRUE(launches(16));
}

TEST_F(AfterRecovery, a_step_waits_only_for_its_own_nodes) {
  bench_.set_job(pinned(job_named("b", "a"), "n1"));
  bench_.set_job(pinned(job_named("c", "b"), "n2"));
  run_events(0, 2);
  recover();
  hear("n1");
  start_step("b");
  EXPECT_TRUE(is_running_job("b"));
  end_step("b");
  start_step("c");
  EXPECT_TRUE(is_running_job("c")) << "the lost servers never had the result of its parent";
}

TEST_F(AfterRecovery, a_step_that_may_have_run_is_finished_once_its_nodes_have_reported) {
  run_events(0, 2);
  recover();
  start_step("b");
  EXPECT_FALSE(is_running_job("b"));
  EXPECT_EQ(owed_steps(), Lines{"b may_have_run"});
  for (const char* node : {"n1", "n2"}) hear(node);
  EXPECT_EQ(owed_steps(), Lines{"b missed"});
  EXPECT_TRUE(is_requested());
}

TEST_F(AfterRecovery, a_retry_that_was_due_is_withheld) {
  fail_with_retry(seconds(2));
  recover();
  retry();
  EXPECT_FALSE(is_running_job("a"));
  EXPECT_EQ(cause_name(owed().at(0)), "may_have_run");
  for (const char* node : {"n1", "n2"}) hear(node);
  EXPECT_EQ(cause_name(owed().at(0)), "failed");
  EXPECT_TRUE(is_requested());
}

TEST_F(AfterRecovery, a_retry_that_came_due_later_starts) {
  fail_with_retry(seconds(8));
  recover();
  retry();
  EXPECT_TRUE(is_running_job("a"));
}

TEST_F(AfterRecovery, a_journal_brings_back_no_run_that_an_earlier_restore_has_undone) {
  store::RestoreState restore;
  model::set_time(restore.mutable_decided_until(), at(kStart + 5));
  bench_.store.batch().put(store::keys::kRestore, restore.SerializeAsString());
  ASSERT_TRUE(bench_.store.commit());
  launch(10);
  recover();
  const auto pages = plan_journal_report(reader(), "n1", {success_at(3), success_at(12)}, later_);
  ASSERT_EQ(pages.value().at(0).runs_size(), 1);
  EXPECT_EQ(pages->at(0).runs(0).group(), group_at(12));
}

TEST_F(AfterRecovery, a_run_that_waited_for_a_slot_does_not_start) {
  job_.set_placement("sticky");
  bench_.set_job(job_);
  launch(10);
  recover();
  give_slot();
  EXPECT_FALSE(is_running_job("a"));
  EXPECT_EQ(cause_name(owed().at(0)), "may_have_run");
}

}  // namespace
}  // namespace dkron::state::testing_support
