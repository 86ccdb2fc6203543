#include "domain/model/jobs/finish_by.h"

#include <gtest/gtest.h>

#include "domain/model/jobs/job.h"

namespace dkron::model {
namespace {

std::string berlin_deadline(const char* setting, const char* time, Duration jitter = {}) {
  const TimeZone zone = TimeZone::load("Europe/Berlin").value();
  const Instant deadline =
      FinishBy::parse(setting).value().deadline_of(parse_rfc3339(time).value(), zone, jitter);
  return format_rfc3339(deadline, zone.to_civil(deadline).utc_offset_seconds);
}

TEST(FinishBy, a_time_of_day_is_the_first_one_after_the_scheduled_time) {
  EXPECT_EQ(berlin_deadline("06:00", "2027-01-31T02:00:00+01:00"), "2027-01-31T06:00:00+01:00");
  EXPECT_EQ(berlin_deadline("6:00", "2027-01-31T06:00:00+01:00"), "2027-02-01T06:00:00+01:00");
  EXPECT_EQ(berlin_deadline("00:00:30", "2027-12-31T22:00:00+01:00"), "2028-01-01T00:00:30+01:00");
}

TEST(FinishBy, follows_both_clock_changes) {
  EXPECT_EQ(berlin_deadline("06:00", "2027-03-28T01:00:00+01:00"), "2027-03-28T06:00:00+02:00");
  EXPECT_EQ(berlin_deadline("02:30", "2027-03-28T01:00:00+01:00"), "2027-03-28T03:00:00+02:00");
  EXPECT_EQ(berlin_deadline("5h", "2027-03-28T01:00:00+01:00"), "2027-03-28T07:00:00+02:00");
  EXPECT_EQ(berlin_deadline("02:30", "2027-10-31T01:00:00+02:00"), "2027-10-31T02:30:00+02:00");
  EXPECT_EQ(berlin_deadline("02:30", "2027-10-31T02:00:00+01:00"), "2027-10-31T02:30:00+01:00");
}

TEST(FinishBy, jitter_does_not_move_a_time_of_day_to_the_next_day) {
  EXPECT_EQ(berlin_deadline("06:00", "2027-01-05T06:05:00+01:00", minutes(15)),
            "2027-01-05T06:00:00+01:00");
}

TEST(FinishBy, refuses_anything_else) {
  for (const char* text :
       {"24:00", "06:60", "6", "360", "6:0", "6am", "06:00Z", "0s", "-1h", "32d"})
    EXPECT_FALSE(FinishBy::parse(text)) << text;
  EXPECT_TRUE(FinishBy::parse("31d"));
}

TEST(FinishBy, needs_a_schedule_or_a_parent) {
  Job job;
  job.name = "a";
  job.schedule = "@manually";
  job.finish_by = "1h";
  EXPECT_FALSE(validate(job, TimeZone::utc()));
  job.parent_job = "b";
  EXPECT_TRUE(validate(job, TimeZone::utc()));
}

}  // namespace
}  // namespace dkron::model
