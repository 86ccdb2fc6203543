// The rules that keep work from being lost or repeated by default, with and without their version.
#include "core/runner/expiry/finished_job_cleaner.h"
#include "core/runner/owed/owed_fixture.h"
#include "core/state/jobs/finished_jobs.h"
#include "core/state/views.h"
#include "lib/base/error_detail.h"

namespace dkron::runner {
namespace {

using state::testing_support::at;
using state::testing_support::kStart;

// The parameter says whether the cluster has the version.
class DefaultRules : public testing_support::OwedFixture, public testing::WithParamInterface<bool> {
 protected:
  static constexpr const char* kKeyed = "concurrency: 'forbid' concurrency_key: 'db' ";

  DefaultRules()
      : OwedFixture(GetParam() ? state::kSafeDefaultsVersion : state::kOldestLiveVersion) {}

  static std::string either(const char* now, const char* before) {
    return GetParam() ? now : before;
  }
  bool exists(const std::string& name) const {
    return state::find_job(bench_.store.reader(), name).value().has_value();
  }
  static std::string at_second(std::int64_t second) {
    return "@at " + format_rfc3339(at(kStart + second));
  }
  raft::Outcome create_timer(std::int64_t second) {
    store::SetJobCommand command;
    command.mutable_definition()->set_name("a");
    command.mutable_definition()->set_schedule(at_second(second));
    command.mutable_next()->set_seconds(kStart + second);
    return bench_.apply(state::Kind::SetJob, command);
  }
};
INSTANTIATE_TEST_SUITE_P(Versions, DefaultRules, testing::Bool());

TEST_P(DefaultRules, a_step_is_given_the_time_of_its_pipeline_run_also_in_a_repair) {
  each();
  step("b", "a");
  const Instant given = GetParam() ? at(kStart + 10) : Instant();
  pass_until(11);
  end("a");
  EXPECT_EQ(leader_.nodes.dispatched.back().given_time(), given);
  fail("b");
  finish_owed();
  EXPECT_EQ(started(), "abb");
  EXPECT_EQ(leader_.nodes.dispatched.back().given_time(), given);
}

TEST_P(DefaultRules, the_retry_of_a_step_that_was_opened_without_the_time_is_given_it) {
  each();
  step("b", "a", "retries: 1");
  pass_until(11);
  end("a");
  bench_.raise_version(state::kSafeDefaultsVersion);
  fail("b");
  pass_until(14);
  EXPECT_EQ(started(), "abb");
  EXPECT_EQ(leader_.nodes.dispatched.back().given_time(), at(kStart + 10));
}

TEST_P(DefaultRules, a_manual_run_respects_forbid_unless_the_user_opts_out) {
  save("a", "concurrency: 'forbid'");
  run("a");
  store::ManualRunCommand command;
  command.set_name("a");
  command.add_targets("n1");
  command.set_group(groups_.next());
  command.set_has_default_concurrency(true);
  EXPECT_EQ(bench_.apply(state::Kind::ManualRun, command).detail,
            GetParam() ? ErrorDetail::ConflictingRun : ErrorDetail::None);
  settle();
  run("a");
  EXPECT_EQ(started(), either("aa", "aaa"));
}

TEST_P(DefaultRules, a_lost_attempt_of_an_exclusive_job_is_owed_unless_retry_on_lists_it) {
  save("a", "concurrency: 'forbid' retries: 1", 10);
  save("b", "concurrency: 'queue' retries: 1 retry_on: 'lost'", 10);
  save("c", "retries: 1", 10);
  pass_until(11);
  end("abc", "lost: true");
  EXPECT_EQ(owed(), either("10+1 may_have_run", ""));
  EXPECT_EQ(open_runs("b").size(), 1U);
  EXPECT_EQ(open_runs("c").size(), 1U);
}

TEST_P(DefaultRules, a_time_waits_for_the_key_of_another_job) {
  save("b", kKeyed, 10);
  save("a", kKeyed, 11);
  pass_until(50);
  end("b");
  EXPECT_EQ(started(), either("ba", "b"));
  EXPECT_EQ(owed(), "");
}

TEST_P(DefaultRules, a_wait_for_a_key_is_owed_when_its_window_ends) {
  save("b", kKeyed, 10);
  save("a", std::string(kKeyed) + "missed_runs <window_ns: 20000000000>", 11);
  pass_until(30);
  EXPECT_EQ(owed(), "");
  pass_until(33);
  EXPECT_EQ(owed(), either("11+1 missed", ""));
  end("b");
  EXPECT_EQ(started(), "b");
}

TEST_P(DefaultRules, a_time_that_finds_its_place_in_the_queue_taken_is_owed) {
  save("b", kKeyed, 5);
  latest(kKeyed);
  pass_until(21);
  EXPECT_EQ(owed(), either("20+1 missed", ""));
}

TEST_P(DefaultRules, a_job_that_waits_for_a_hung_run_is_marked) {
  save("b", kKeyed, 10);
  save("a", kKeyed, 11);
  pass_until(72);
  EXPECT_EQ(bench_.state("a").has_hung_run(), GetParam());
  end("b");
  pass_until(85);
  EXPECT_FALSE(bench_.state("a").has_hung_run());
}

TEST_P(DefaultRules, an_overtaken_run_marks_its_job_from_when_it_hangs_until_it_ends) {
  save("a", "", 10, "@every 30s");
  save("b", "", 10);
  pass_until(41);
  fail_over();
  pass_until(69);
  EXPECT_FALSE(bench_.state("a").has_hung_run());
  pass_until(72);
  EXPECT_EQ(bench_.state("a").has_hung_run(), GetParam());
  EXPECT_FALSE(bench_.state("b").has_hung_run()) << "a long run alone is in nobody's way";
  fail("aaa");
  fail_over();
  pass_until(75);
  EXPECT_FALSE(bench_.state("a").has_hung_run());
}

TEST_P(DefaultRules, delete_after_waits_until_nothing_is_owed) {
  save("a", "delete_after_ns: 2000000000", 10, at_second(10));
  pass_until(11);
  fail("a");
  pass_until(30);
  ASSERT_EQ(exists("a"), GetParam());
  if (!GetParam()) return;
  change_owed("action: DISMISS");
  pass_until(33);
  EXPECT_FALSE(exists("a"));
  EXPECT_EQ(create_timer(10).detail, ErrorDetail::AlreadySucceeded);
}

TEST_P(DefaultRules, an_ephemeral_job_that_owes_work_stays_but_does_not_run_again) {
  each("ephemeral: true");
  pass_until(11);
  fail("a");
  pass_until(21);
  end("a");
  pass_until(45);
  ASSERT_EQ(exists("a"), GetParam());
  if (!GetParam()) return;
  EXPECT_EQ(started(), "aa");
  EXPECT_EQ(owed(), "10+1 failed");
  finish_owed();
  end("a");
  pass_until(49);
  EXPECT_FALSE(exists("a"));
  EXPECT_EQ(published<state::JobDeleted>().at(0).owed_times, 0U);
}

TEST_P(DefaultRules, a_finished_timer_is_remembered_for_its_window) {
  const Services services = leader_.services();
  const FinishedJobCleaner cleaner(services);
  save("a", "ephemeral: true missed_runs <window_ns: 120000000000>", 10, at_second(10));
  pass_until(11);
  end("a");
  pass_until(130);
  EXPECT_EQ(create_timer(10).detail,
            GetParam() ? ErrorDetail::AlreadySucceeded : ErrorDetail::None);
  EXPECT_EQ(create_timer(1'000).code, ErrorCode::Ok);
  pass_until(250);
  EXPECT_TRUE(state::check_not_finished(bench_.store.reader(), "a", at(kStart + 10)));
}

}  // namespace
}  // namespace dkron::runner
