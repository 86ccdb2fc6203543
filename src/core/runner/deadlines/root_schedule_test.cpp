#include "core/runner/deadlines/root_schedule.h"

#include "core/runner/deadlines/deadline_fixture.h"

namespace dkron::runner::testing_support {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

// At the second kGap, the clocks in Berlin jump from 02:00 to 03:00.
class DeadlinesInTheGap : public Deadlines {
 protected:
  static constexpr std::int64_t kGap = 1'806'195'600 - kStart;
  static constexpr std::int64_t kTomorrow = kGap + 23L * 3'600;  // At 02:00.

  DeadlinesInTheGap() { outage_until(kGap - 100); }
  void nightly(const std::string& fields, std::int64_t first = kTomorrow,
               const std::string& schedule = "0 0 2 * * *") {
    root("timezone: 'Europe/Berlin' " + fields, first, schedule);
  }
  std::vector<std::int64_t> times() {
    const store::Reader& reader = bench_.store.reader();
    const auto schedule = RootSchedule::read(reader, **state::find_job_rows(reader, "a"), {});
    const auto listed = schedule->list_times(at(kStart + kGap - 100), at(kStart + kGap + 900), 9);
    std::vector<std::int64_t> offsets;
    for (const Instant time : *listed) offsets.push_back(time.unix_seconds() - kStart - kGap);
    return offsets;
  }
};

TEST_F(DeadlinesInTheGap, a_lost_time_warns_and_is_missed) {
  nightly("");
  step("b", "a", "finish_by: '03:01'");
  pass_until(kGap - 90);
  EXPECT_THAT(reports(), ElementsAre(HasSubstr("risk: step a has no run, because the clocks")));
  pass_until(kGap + 70);
  EXPECT_THAT(reports(), ElementsAre(HasSubstr("risk"), HasSubstr("missed: step a has no run")));
  EXPECT_THAT(last_text(), HasSubstr("deadline of 2027-03-28T03:01:00+02:00"));
  EXPECT_THAT(last_text(), HasSubstr("`dkron job run a`"));
  run("a");
  end("ab");
  pass_until(kGap + 75);
  EXPECT_EQ(status("b"), "");
}

TEST_F(DeadlinesInTheGap, a_manual_run_meets_it_also_after_an_edit) {
  nightly("finish_by: '60s' dst_policy: 'skip'");
  pass_until(kGap + 10);
  nightly("finish_by: '60s' dst_policy: 'run_once_after_gap'");
  pass_until(kGap + 12);
  EXPECT_THAT(preview(ForecastOptions::Resume::No).at(0).cause, HasSubstr("the clocks"));
  run("a");
  end("a");
  pass_until(kGap + 70);
  EXPECT_THAT(reports(), ElementsAre(HasSubstr("risk")));
  EXPECT_EQ(status("a"), "");
}

TEST_F(DeadlinesInTheGap, the_advised_policy_ends_the_risk) {
  nightly("finish_by: '60s'");
  pass_until(kGap - 90);
  EXPECT_THAT(last_text(), HasSubstr("run_once_after_gap"));
  nightly("finish_by: '60s' dst_policy: 'run_once_after_gap'", kGap);
  pass_until(kGap + 5);
  EXPECT_EQ(status("a"), "");
  end("a");
  pass_until(kGap + 70);
  EXPECT_EQ(reports().size(), 1U);
}

TEST_F(DeadlinesInTheGap, an_outage_does_not_hide_it) {
  nightly("finish_by: '60s'");
  outage_until(kGap + 600);
  pass_until(kGap + 605);
  EXPECT_THAT(reports(), ElementsAre(HasSubstr("missed: it has no run")));
}

TEST_F(DeadlinesInTheGap, only_lost_work_adds_a_time) {
  nightly("", kGap + 1'800, "0 30 * * * *");
  EXPECT_THAT(times(), ElementsAre(1'800));
  nightly("", kGap + 1'800, "0 30 0-23 * * *");
  EXPECT_THAT(times(), ElementsAre(1'800));
  nightly("", kTomorrow, "0 0 2 * * MON");
  EXPECT_THAT(times(), ElementsAre(23L * 3'600));
  nightly("expires_at <seconds: " + std::to_string(kStart + kGap - 1) + ">");
  EXPECT_THAT(times(), IsEmpty());
  nightly("schedules: ['0 0,30 2 * * *', '0 0 4 * * *']", kGap + 3'600, "");
  EXPECT_THAT(times(), ElementsAre(0, 3'600));
  const std::int64_t delay = model::jitter_delay("a", minutes(10)) / seconds(1);
  nightly("jitter_ns: 600000000000", kTomorrow + delay);
  EXPECT_THAT(times(), ElementsAre(delay, 23L * 3'600 + delay));
}

}  // namespace
}  // namespace dkron::runner::testing_support
