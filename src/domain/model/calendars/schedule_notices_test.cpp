#include "domain/model/calendars/schedule_notices.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "domain/model/calendars/calendar.h"
#include "domain/model/jobs/job_json.h"

namespace dkron::model {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

std::vector<std::string> schedule_notices(const std::string& schedule, const std::string& fields,
                                          const std::string& closed = "") {
  const Instant now = parse_rfc3339("2034-11-15T10:00:00Z").value();
  Job job =
      parse_job(R"({"name": "a", "schedule": ")" + schedule + "\", " + fields + "}", false).value();
  if (!closed.empty()) {
    job.days = std::make_shared<const cron::Days>(
        cron::Days::all().without(parse_calendar(closed, now, TimeZone::utc()).value().days));
  }
  return find_schedule_notices(job, TimeZone::utc(), now);
}

TEST(ScheduleNotices, name_the_nights_on_which_the_clocks_lose_or_repeat_a_run) {
  const std::string berlin = R"("timezone": "Europe/Berlin")";
  EXPECT_THAT(schedule_notices("0 30 2 * * *", berlin),
              ElementsAre(HasSubstr("loses a run on 2035-03-25 and runs twice on 2035-10-28")));
  EXPECT_THAT(schedule_notices("0 30 2 * * *", berlin + R"(, "dst_policy": "reference")"),
              IsEmpty());
  for (const char* schedule : {"0 30 3 * * *", "0 30 2 * * mon", "0 30 * * * *", "@every 24h"})
    EXPECT_THAT(schedule_notices(schedule, berlin), IsEmpty()) << schedule;
}

TEST(ScheduleNotices, name_the_months_that_a_calendar_takes_from_a_rare_job) {
  const std::string calendar = R"("not_on": ["closed"])";
  const std::string closed = "2035-01-01\n2035-05-01\n";
  EXPECT_THAT(schedule_notices("0 0 9,15 1W * *", calendar, closed),
              ElementsAre(HasSubstr("exclude 2035-01-01, 2035-05-01,")));
  EXPECT_THAT(schedule_notices("@yearly", calendar, closed), ElementsAre(HasSubstr("on_closed")));
  EXPECT_THAT(schedule_notices("@monthly", calendar + R"(, "on_closed": "next")", closed),
              IsEmpty());
  for (const char* schedule : {"0 0 9 * * mon", "0 0 9 2 * *"})
    EXPECT_THAT(schedule_notices(schedule, calendar, closed), IsEmpty()) << schedule;
}

TEST(ScheduleNotices, say_that_a_window_does_not_cover_an_absent_node) {
  const std::string window = R"("missed_runs": {"policy": "latest", "window": "12h"})";
  EXPECT_THAT(schedule_notices("@daily", window), ElementsAre(HasSubstr("set on_no_node to wait")));
  for (const char* choice : {R"(, "on_no_node": "fail")", R"(, "wait_for_node": "1h")"})
    EXPECT_THAT(schedule_notices("@daily", window + choice), IsEmpty()) << choice;
}

}  // namespace
}  // namespace dkron::model
