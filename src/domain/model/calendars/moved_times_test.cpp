// A change of a job's calendars or of `on_closed` neither loses nor repeats a time.
#include <gtest/gtest.h>

#include "domain/model/calendars/calendar.h"
#include "domain/model/jobs/job.h"

namespace dkron::model {
namespace {

class MovedTimes : public testing::Test {
 protected:
  static Instant in_2035(const std::string& time) {
    return parse_rfc3339("2035-" + time + ":00Z").value();
  }
  static Job closed(const std::string& day, const std::string& on_closed,
                    const std::string& schedule = "0 0 9 10 * *") {
    Job job;
    job.schedule = schedule;
    job.on_closed = on_closed;
    if (day.empty()) return job;
    job.not_on = {"closed" + day};
    const auto calendar = parse_calendar("2035-" + day, in_2035("01-01T00:00"), TimeZone::utc());
    job.days = std::make_shared<const cron::Days>(cron::Days::all().without(calendar.value().days));
    return job;
  }
  // The times of `before` have their outcome up to `last`.
  static std::string next(decltype(next_after_edit) change, Job before, const Job& after,
                          const std::string& last, const std::string& now) {
    const auto old = parse_schedule(before, TimeZone::utc()).value();
    before.last_instant = in_2035(last);
    if (before.next.is_zero()) before.next = old.next_after(before.last_instant);
    const auto schedule = parse_schedule(after, TimeZone::utc()).value();
    return format_rfc3339(change(before, old, after, schedule, in_2035(now))).substr(5, 11);
  }
};

TEST_F(MovedTimes, a_due_time_moves_when_its_day_is_closed) {
  EXPECT_EQ(next(next_after_calendar_change, closed("", "next"), closed("05-10", "next"),
                 "04-10T09:00", "05-10T12:00"),
            "05-11T09:00");
}

TEST_F(MovedTimes, only_the_rest_of_a_day_moves) {
  const std::string twice = "0 0 9,15 10 * *";
  EXPECT_EQ(next(next_after_calendar_change, closed("", "next", twice),
                 closed("05-10", "next", twice), "05-10T09:00", "05-10T12:00"),
            "05-11T15:00");
}

TEST_F(MovedTimes, choosing_a_policy_saves_a_time_but_repeats_none) {
  EXPECT_EQ(
      next(next_after_edit, closed("", ""), closed("05-10", "next"), "05-10T09:00", "05-10T12:00"),
      "06-10T09:00");
  EXPECT_EQ(next(next_after_edit, closed("05-10", ""), closed("05-10", "next"), "04-10T09:00",
                 "05-10T12:00"),
            "05-11T09:00");
  EXPECT_EQ(next(next_after_edit, closed("05-10", ""), closed("05-10", "previous"), "04-10T09:00",
                 "05-09T12:00"),
            "05-09T09:00");
}

TEST_F(MovedTimes, a_time_that_an_edit_records_as_missed_does_not_run_too) {
  EXPECT_EQ(
      next(next_after_edit, closed("", ""), closed("05-10", "next"), "04-10T09:00", "05-10T12:00"),
      "06-10T09:00");
}

TEST_F(MovedTimes, an_earlier_start_brings_earlier_times) {
  Job before = closed("05-10", "next");
  before.starts_at = in_2035("09-01T00:00");
  before.next = in_2035("09-10T09:00");
  for (const Job& after : {closed("05-10", "next"), closed("06-10", "previous")})
    EXPECT_EQ(next(next_after_edit, before, after, "01-10T09:00", "02-01T12:00"), "02-10T09:00");
}

TEST_F(MovedTimes, a_later_edit_does_not_bring_back_a_time_that_has_run) {
  Job before = closed("05-10", "next");
  Job after = before;
  before.next = in_2035("06-10T09:00");
  after.dst_policy = "skip";
  EXPECT_EQ(next(next_after_edit, before, after, "05-10T09:00", "05-10T12:00"), "06-10T09:00");
}

}  // namespace
}  // namespace dkron::model
