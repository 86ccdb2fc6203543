#include "coordination/recover/outlook.h"

#include <gmock/gmock.h>

#include "coordination/recover/json_members.h"
#include "core/state/test_support.h"
#include "domain/model/rows.h"

namespace dkron::recover {
namespace {

class OutlookTest : public testing::Test {
 protected:
  static Instant second(std::int64_t number) {
    return state::testing_support::at(state::testing_support::kStart + number);
  }
  void add(const std::string& name, const std::string& schedule, store::MissedRuns::Policy policy) {
    store::JobDefinition job = state::testing_support::job_named(name);
    job.set_schedule(schedule);
    job.mutable_missed_runs()->set_policy(policy);
    job.mutable_missed_runs()->set_window_ns(Duration(seconds(60)).count());
    bench_.set_job(job);
    bench_.aim_at(name, 0);
  }
  // As it arrives in a report.
  Outlook outlook_at(Instant now) {
    return parse_outlook(to_value(read_outlook(bench_.store.reader(), {}, now).value())).value();
  }
  state::testing_support::Bench bench_;
};

TEST_F(OutlookTest, a_job_keeps_its_runs_until_its_deadline) {
  int count = 0;
  for (const char* schedule : {"@every 1s", "@every 7s", "@every 70s", "0 * * * * *", "@hourly"}) {
    for (const auto policy :
         {store::MissedRuns::LATEST, store::MissedRuns::ALL, store::MissedRuns::SKIP})
      add("job" + std::to_string(++count), schedule, policy);
  }
  const Outlook planned = outlook_at(second(3));
  ASSERT_EQ(planned.deadlines.size(), 15U);
  for (Instant now = second(3); now < second(150); now = now + seconds(1)) {
    const auto due = runner::list_due_jobs(bench_.store.reader(), now, TimeZone::local()).value();
    for (const runner::DueJob& job : planned.due_jobs) {
      if (now > planned.deadlines.at(job.name)) continue;
      EXPECT_GE(std::ranges::find(due, job.name, &runner::DueJob::name)->runs, job.runs)
          << job.name;
    }
  }
  EXPECT_EQ(valid_until(planned, second(3)), second(50));
}

TEST_F(OutlookTest, frequent_jobs_leave_time_to_read_the_plan) {
  add("latest", "@every 1s", store::MissedRuns::LATEST);
  add("all", "@every 1s", store::MissedRuns::ALL);
  add("skip", "@every 10s", store::MissedRuns::SKIP);
  EXPECT_EQ(valid_until(outlook_at(second(100)), second(100)), second(100) + kLongestValidity);
}

TEST_F(OutlookTest, a_takeover_lists_what_may_have_run_and_launches_none_of_it) {
  add("due", "@every 10s", store::MissedRuns::ALL);
  add("busy", "@hourly", store::MissedRuns::ALL);
  bench_.launch("busy", 0);
  store::UpdateRegionsCommand heartbeat;
  heartbeat.set_leader_region("east");
  model::set_time(heartbeat.mutable_now(), second(-1));
  store::Regions::Server& standby = *heartbeat.add_servers();
  standby.set_name("w1");
  standby.set_region("west");
  bench_.apply(state::Kind::UpdateRegions, heartbeat);

  Outlook outlook = outlook_at(second(25));
  ASSERT_TRUE(read_takeover(bench_.store.reader(), "e1", &outlook));
  EXPECT_FALSE(outlook.takeover);
  ASSERT_TRUE(read_takeover(bench_.store.reader(), "w1", &outlook));
  outlook = parse_outlook(to_value(outlook)).value();
  const Outlook::Takeover takeover = outlook.takeover.value_or(Outlook::Takeover());
  EXPECT_EQ(takeover.synced_at, second(-1));
  EXPECT_THAT(takeover.running, testing::ElementsAre("busy"));
  for (const runner::DueJob& job : outlook.due_jobs) EXPECT_EQ(job.runs, 0U);
  EXPECT_THAT(describe(outlook, {}, second(25)), testing::HasSubstr("due: due 3 times since"));
}

TEST_F(OutlookTest, lists_the_deadlines_that_the_outage_endangers) {
  store::SetJobCommand save;
  *save.mutable_definition() = state::testing_support::job_named("report");
  save.mutable_definition()->set_schedule("@every 24h");
  save.mutable_definition()->set_finish_by("4h");
  model::set_time(save.mutable_now(), second(-1));
  model::set_time(save.mutable_next(), second(0));
  bench_.apply(state::Kind::SetJob, save);
  EXPECT_EQ(outlook_at(second(10)).endangered_total, 0U);
  EXPECT_THAT(describe(outlook_at(second(600)), {}, second(600)),
              testing::ContainsRegex("report: finish by .*; it was due during an outage"));
}

TEST_F(OutlookTest, lists_child_runs_queued_runs_and_retries) {
  add("a", "@hourly", store::MissedRuns::LATEST);
  store::OpenGroup group;
  group.set_uid(bench_.state("a").uid());
  group.add_targets()->set_phase(store::Target::RETRY_PENDING);
  store::FollowUp follow_up;
  follow_up.set_job_name("a");
  follow_up.add_children("b");
  follow_up.add_children("a");
  bench_.store.batch().put("g/1", group.SerializeAsString());
  bench_.store.batch().put("f/1", follow_up.SerializeAsString());
  ASSERT_TRUE(bench_.store.commit());
  EXPECT_THAT(describe(outlook_at(second(0)), {}, second(0)),
              testing::HasSubstr("  b: child run\n  a: queued run\n  a: retry\n"));
}

}  // namespace
}  // namespace dkron::recover
