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

}  // namespace
}  // namespace dkron::model
