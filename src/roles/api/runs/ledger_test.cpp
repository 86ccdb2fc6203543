#include <boost/json.hpp>

#include "roles/api/api_fixture.h"

namespace dkron::api {
namespace {

using state::testing_support::at;
using state::testing_support::job_named;
using state::testing_support::kStart;

// The job "a" is due every second from kStart on.
class LedgerRoutes : public testing_support::ApiTest {
 protected:
  LedgerRoutes() {
    uid_ = bench_.set_job(job_named("a"));
    bench_.aim_at("a", 0);
  }
  static std::int64_t group_at(std::int64_t second) { return at(kStart + second).unix_nanos() + 7; }
  void miss(std::int64_t first, std::int64_t last, store::LedgerRow::Reason reason) {
    store::MissCommand command;
    command.set_uid(uid_);
    command.set_schedule_revision(bench_.definition("a").schedule_revision());
    model::set_time(command.mutable_first(), at(kStart + first));
    model::set_time(command.mutable_last(), at(kStart + last));
    model::set_time(command.mutable_next(), at(kStart + last + 1));
    command.set_count(static_cast<std::uint32_t>(last - first + 1));
    command.set_reason(reason);
    ASSERT_EQ(bench_.apply(state::Kind::Miss, command).code, ErrorCode::Ok);
  }
  // As leader::RunRecall records a run that a node reports.
  void recall(std::int64_t second, bool success = true, const std::string& repeats = "") {
    store::ManualRunCommand command;
    command.set_name("a");
    command.set_group(group_at(second));
    command.add_targets("n1");
    command.set_repeats(repeats);
    model::set_time(command.mutable_scheduled_at(), at(kStart + second));
    ASSERT_EQ(bench_.apply(state::Kind::ManualRun, command).code, ErrorCode::Ok);
    store::DoneCommand done = bench_.done_of("a", second, success);
    done.set_group(group_at(second));
    ASSERT_EQ(bench_.apply(state::Kind::Done, done).code, ErrorCode::Ok);
  }
  std::string explain(std::int64_t second, const char* field, const std::string& job = "a") {
    const auto response = ask(
        net::Method::Get, "/v1/jobs/" + job + "/explain?at=" + format_rfc3339(at(kStart + second)));
    return std::string(boost::json::parse(response.body).at(field).as_string());
  }
  // "OUTCOME COUNT" for each row, newest first.
  std::string ledger(const std::string& query = "") {
    const auto rows = boost::json::parse(ask(net::Method::Get, "/v1/jobs/a/ledger" + query).body);
    std::string text;
    for (const auto& row : rows.as_array()) {
      text += (text.empty() ? "" : ", ") + std::string(row.at("outcome").as_string()) + " " +
              boost::json::serialize(row.at("count"));
    }
    return text;
  }

  std::uint64_t uid_ = 0;
};

TEST_F(LedgerRoutes, a_time_that_was_missed_before_a_recovery_may_have_run) {
  miss(0, 9, store::LedgerRow::SUPERSEDED);
  store::RecordRecoveryCommand command;
  model::set_time(command.mutable_recovery()->mutable_at(), at(kStart + 5));
  ASSERT_EQ(bench_.apply(state::Kind::RecordRecovery, command).code, ErrorCode::Ok);
  EXPECT_NE(explain(4, "text").find("may have run it"), std::string::npos);
  EXPECT_EQ(explain(6, "text").find("may have run it"), std::string::npos);
}

TEST_F(LedgerRoutes, a_recalled_run_is_launched_and_splits_the_range_that_covers_it) {
  recall(3);
  recall(9);
  EXPECT_EQ(explain(3, "outcome"), "launched");
  miss(0, 9, store::LedgerRow::RESTORED);
  EXPECT_EQ(explain(3, "text"), "It was launched as run " + std::to_string(group_at(3)) + ".");
  EXPECT_EQ(explain(9, "outcome"), "launched");
  EXPECT_EQ(explain(4, "reason"), "restored");
  EXPECT_EQ(ledger(), "launched 1, missed 5, launched 1, missed 3");
  EXPECT_EQ(ledger("?_start=1&_end=3"), "missed 5, launched 1");
}

TEST_F(LedgerRoutes, a_run_that_a_node_reports_late_corrects_the_row) {
  miss(0, 2, store::LedgerRow::OUTSIDE_WINDOW);
  recall(0);
  recall(2, true, "an-earlier-execution");
  EXPECT_EQ(explain(0, "outcome"), "launched");
  EXPECT_EQ(ledger(), "missed 2, launched 1");
}

TEST_F(LedgerRoutes, a_recalled_run_is_found_after_the_schedule_was_changed) {
  recall(3);
  miss(0, 9, store::LedgerRow::RESTORED);
  store::SetJobCommand edit;
  *edit.mutable_definition() = job_named("a");
  edit.mutable_definition()->set_schedule("@every 1h");
  model::set_time(edit.mutable_now(), at(kStart + 9));
  bench_.apply(state::Kind::SetJob, edit);
  EXPECT_EQ(explain(3, "outcome"), "launched");
  EXPECT_EQ(ledger(), "missed 1, launched 1, missed 1");
}

TEST_F(LedgerRoutes, a_pause_is_explained_while_it_lasts_and_afterwards) {
  bench_.pause(0);
  EXPECT_EQ(explain(2, "outcome"), "pending");
  EXPECT_EQ(explain(2, "reason"), "paused");
  EXPECT_TRUE(ledger().starts_with("pending "));
  bench_.resume(5, true);
  miss(0, 5, store::LedgerRow::PAUSED);
  EXPECT_EQ(explain(2, "text"), "It did not run because the scheduler was paused from " +
                                    format_rfc3339(at(kStart)) + " to " +
                                    format_rfc3339(at(kStart + 5)) +
                                    " by ann, and was resumed with --missed=skip.");
}

TEST_F(LedgerRoutes, a_child_names_the_run_of_its_parent_that_failed) {
  bench_.set_job(job_named("child", "a"));
  bench_.set_job(job_named("grandchild", "child"));
  recall(3, false);
  recall(5, true);
  const std::string cause = "a, whose last run failed (run " + std::to_string(group_at(3)) +
                            " at " + format_rfc3339(at(kStart + 3)) + ").";
  EXPECT_EQ(explain(3, "text", "child"), "Runs after " + cause);
  EXPECT_EQ(explain(4, "text", "grandchild"), "Runs after child, which runs after " + cause);
  EXPECT_EQ(explain(2, "text", "child"),
            "Runs after a, which has no recorded run up to that time.");
  EXPECT_TRUE(explain(5, "text", "child").starts_with("Runs after a, whose last run succeeded"));
}

}  // namespace
}  // namespace dkron::api
