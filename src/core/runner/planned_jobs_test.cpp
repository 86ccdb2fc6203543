#include "core/runner/planned_jobs.h"

#include <string>

#include "core/runner/launcher.h"
#include "core/runner/test_support.h"

namespace dkron::runner {
namespace {

// A leader on which a daily job at 09:00 in `zone` is due at 08:00 UTC.
class DueInZone : public ::testing::Test {
 protected:
  void start(const std::string& zone) {
    leader.bench.raise_version(state::kMaxClusterVersion);
    store::SetJobCommand command;
    *command.mutable_definition() = testing_support::job_named("a");
    command.mutable_definition()->set_schedule("0 0 9 * * *");
    command.mutable_definition()->set_timezone(zone);
    leader.clock.wall_now = *parse_rfc3339("2026-01-15T08:00:00Z");
    model::set_time(command.mutable_next(), leader.clock.wall_now);
    leader.bench.apply(state::Kind::SetJob, command);
    ASSERT_TRUE(state::load_index(leader.bench.store.reader(), &leader.index));
    launcher.start();
    leader.loop.run();
    leader.work();
    leader.commit();
  }
  std::string next() const {
    return format_rfc3339(model::get_time(leader.bench.state("a").next()));
  }

  testing_support::Leader leader;
  GroupIds groups{leader.clock};
  Launcher launcher{leader.services(), groups};
};

TEST_F(DueInZone, AZoneThatTheLeaderLacksIsRecordedAsMissed) {
  start("Middle/Earth");
  const auto ledger = leader.bench.ledger("a");
  ASSERT_EQ(ledger.size(), 1U);
  EXPECT_EQ(ledger[0].outcome(), store::LedgerRow::MISSED);
  EXPECT_EQ(ledger[0].reason(), store::LedgerRow::UNKNOWN_TIMEZONE);
  EXPECT_TRUE(leader.bench.state("a").has_last_missed());
  EXPECT_EQ(next(), "2026-01-16T08:00:00Z");
}

TEST_F(DueInZone, AnEstimateThatIsTooEarlyLaunchesNothing) {
  start("Europe/London");
  EXPECT_TRUE(leader.bench.ledger("a").empty());
  EXPECT_EQ(next(), "2026-01-15T09:00:00Z");
}

TEST_F(DueInZone, AnEstimateThatIsSlightlyLateStillGetsItsRun) {
  start("Europe/Helsinki");
  EXPECT_EQ(leader.bench.ledger("a").at(0).outcome(), store::LedgerRow::LAUNCHED);
  EXPECT_EQ(next(), "2026-01-16T07:00:00Z");
}

TEST(PlannedJobs, ANewOffsetNeitherDropsNorRepeatsADailyRun) {
  const auto time = [](const std::string& text) {
    return *parse_rfc3339("2026-01-" + text + ":00Z");
  };
  const auto in_zone = [](const char* zone) {
    return *cron::Schedule::parse("0 0 9 * * *", "a", {.zone = *TimeZone::load(zone)});
  };
  EXPECT_EQ(nearest_activation(in_zone("Europe/Helsinki"), time("15T08:00"), time("14T08:00")),
            time("15T07:00"));
  EXPECT_EQ(nearest_activation(in_zone("Europe/London"), time("16T08:00"), time("15T08:00")),
            time("16T09:00"));
}

TEST(PlannedJobs, ATimeThatWasDueWhenItsCalendarChangedStays) {
  model::Job job;
  job.schedule = "0 0 9 * * *";
  job.timezone = "UTC";
  job.days = std::make_shared<const cron::Days>();
  state::JobSummary summary;
  summary.next = *parse_rfc3339("2026-01-15T09:00:00Z");
  EXPECT_EQ(corrected_next(summary, {std::make_shared<const model::Job>(job),
                                     *model::parse_schedule(job, TimeZone::utc()),
                                     {}}),
            std::nullopt);
}

}  // namespace
}  // namespace dkron::runner
