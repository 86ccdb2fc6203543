#include "roles/api/alerts/job_problems.h"

#include <gtest/gtest.h>

#include "core/state/alerts/alert_rows.h"
#include "core/state/deadlines/deadline_rows.h"
#include "core/state/owed/owed_rows.h"
#include "core/state/test_support.h"
#include "outages.pb.h"

namespace dkron::api {
namespace {

class JobProblemsTest : public testing::Test {
 protected:
  static Instant time_at(std::int64_t second) {
    return Instant::from_unix(state::testing_support::kStart + second);
  }
  void SetUp() override {
    store::SetClusterVersionCommand version;
    version.set_version(state::kAlertsVersion);
    ASSERT_EQ(bench_.apply(state::Kind::SetClusterVersion, version).code, ErrorCode::Ok);
    store::JobDefinition job = state::testing_support::job_named("a");
    job.set_finish_by("5s");
    uid_ = bench_.set_job(job);
  }
  void miss_deadline() {
    store::UpdateDeadlinesCommand command;
    command.set_uid(uid_);
    command.set_job_revision(bench_.definition("a").revision());
    store::JobDeadlines& row = *command.mutable_deadlines() =
        bench_.row<store::JobDeadlines>(state::deadlines_key(uid_)).value_or(store::JobDeadlines());
    row.mutable_last()->set_scheduled_at(time_at(10).unix_nanos());
    row.mutable_last()->set_finish_by(time_at(15).unix_nanos());
    ASSERT_EQ(bench_.apply(state::Kind::UpdateDeadlines, command).code, ErrorCode::Ok);
  }
  void report_outage_of_29_seconds() {
    store::ReportOutageCommand report;
    report.set_is_from_leader(true);
    report.mutable_outage()->set_since_ns(time_at(1).unix_nanos());
    report.mutable_outage()->set_until_ns(time_at(30).unix_nanos());
    ASSERT_EQ(bench_.apply(state::Kind::ReportOutage, report).code, ErrorCode::Ok);
  }
  void report_alert() {
    store::OutageAlert alert;
    alert.set_since_ns(time_at(0).unix_nanos());
    alert.set_sent_at_ns(time_at(30).unix_nanos());
    ASSERT_EQ(bench_.apply(state::Kind::ReportOutageAlert, alert).code, ErrorCode::Ok);
  }
  std::string incident() {
    const auto problems = job_problems().read(bench_.store.reader(), {uid_}, time_at(60)).value();
    return problems.size() == 1 ? problems.front().key : "";
  }

  state::testing_support::Bench bench_;
  std::uint64_t uid_ = 0;
};

TEST_F(JobProblemsTest, a_short_outage_takes_its_deadlines_once_it_turns_out_to_have_an_alert) {
  miss_deadline();
  report_outage_of_29_seconds();
  EXPECT_EQ(incident(), "job/a");
  report_alert();
  EXPECT_EQ(incident(), "outage");
}

TEST_F(JobProblemsTest, the_alert_about_an_outage_can_be_reported_first) {
  miss_deadline();
  report_alert();
  report_outage_of_29_seconds();
  EXPECT_EQ(incident(), "outage");
}

TEST_F(JobProblemsTest, an_outage_does_not_prolong_a_miss_whose_time_was_dismissed) {
  store::JobDeadlines row;
  row.mutable_reported_miss()->set_root_uid(uid_);
  row.mutable_reported_miss()->set_scheduled_at(time_at(10).unix_nanos());
  row.mutable_reported_miss()->set_finish_by(time_at(15).unix_nanos());
  row.set_miss_reported_at(time_at(15).unix_nanos());
  bench_.store.batch().put(state::deadlines_key(uid_), row.SerializeAsString());
  ASSERT_TRUE(bench_.store.commit());
  report_outage_of_29_seconds();
  EXPECT_EQ(incident(), "job/a");

  store::OwedClosures closures;
  closures.add_list()->set_first(time_at(10).unix_nanos());
  closures.mutable_list(0)->set_last(time_at(10).unix_nanos());
  bench_.store.batch().put(state::owed_closures_key(uid_), closures.SerializeAsString());
  ASSERT_TRUE(bench_.store.commit());
  EXPECT_EQ(incident(), "");
}

TEST_F(JobProblemsTest, jobs_that_wait_for_a_node_share_an_incident) {
  store::MarkNodeWaitCommand mark;
  mark.set_uid(uid_);
  mark.set_is_waiting(true);
  bench_.apply(state::Kind::MarkNodeWait, mark);
  EXPECT_EQ(incident(), "jobs_without_node");
}

}  // namespace
}  // namespace dkron::api
