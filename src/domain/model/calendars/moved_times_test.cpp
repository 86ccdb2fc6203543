// A change of a job's calendars or of `on_closed` neither loses nor repeats a time.
#include "domain/model/calendars/moved_times.h"

#include <gtest/gtest.h>

#include <span>

#include "domain/model/calendars/calendar.h"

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
  static std::string next(decltype(continue_after_edit) change, Job before, const Job& after,
                          const std::string& last, const std::string& now) {
    const auto old = parse_schedule(before, TimeZone::utc()).value();
    before.last_instant = in_2035(last);
    if (before.next.is_zero()) before.next = old.next_after(before.last_instant);
    const auto schedule = parse_schedule(after, TimeZone::utc()).value();
    return format_rfc3339(change(before, old, after, schedule, in_2035(now)).next).substr(5, 11);
  }
};

TEST_F(MovedTimes, a_due_time_moves_when_its_day_is_closed) {
  EXPECT_EQ(next(continue_on_other_days, closed("", "next"), closed("05-10", "next"), "04-10T09:00",
                 "05-10T12:00"),
            "05-11T09:00");
}

TEST_F(MovedTimes, only_the_rest_of_a_day_moves) {
  const std::string twice = "0 0 9,15 10 * *";
  EXPECT_EQ(next(continue_on_other_days, closed("", "next", twice), closed("05-10", "next", twice),
                 "05-10T09:00", "05-10T12:00"),
            "05-11T15:00");
}

TEST_F(MovedTimes, choosing_a_policy_saves_a_time_but_repeats_none) {
  EXPECT_EQ(next(continue_after_edit, closed("", ""), closed("05-10", "next"), "05-10T09:00",
                 "05-10T12:00"),
            "06-10T09:00");
  EXPECT_EQ(next(continue_after_edit, closed("05-10", ""), closed("05-10", "next"), "04-10T09:00",
                 "05-10T12:00"),
            "05-11T09:00");
  EXPECT_EQ(next(continue_after_edit, closed("05-10", ""), closed("05-10", "previous"),
                 "04-10T09:00", "05-09T12:00"),
            "05-09T09:00");
}

TEST_F(MovedTimes, a_time_that_an_edit_records_as_missed_does_not_run_too) {
  EXPECT_EQ(next(continue_after_edit, closed("", ""), closed("05-10", "next"), "04-10T09:00",
                 "05-10T12:00"),
            "06-10T09:00");
}

TEST_F(MovedTimes, an_earlier_start_brings_earlier_times) {
  Job before = closed("05-10", "next");
  before.starts_at = in_2035("09-01T00:00");
  before.next = in_2035("09-10T09:00");
  for (const Job& after : {closed("05-10", "next"), closed("06-10", "previous")})
    EXPECT_EQ(next(continue_after_edit, before, after, "01-10T09:00", "02-01T12:00"),
              "02-10T09:00");
}

TEST_F(MovedTimes, a_time_that_has_run_is_decided_on_its_new_day_even_while_disabled) {
  for (const bool disabled : {false, true}) {
    Job before = closed("", "next");
    Job after = closed("05-10", "next");
    before.disabled = after.disabled = disabled;
    before.last_instant = in_2035("05-10T09:00");
    const auto continued = continue_on_other_days(
        before, parse_schedule(before, TimeZone::utc()).value(), after,
        parse_schedule(after, TimeZone::utc()).value(), in_2035("05-10T12:00"));
    EXPECT_EQ(continued.decided_until, in_2035("05-11T09:00"));
    EXPECT_EQ(continued.next, disabled ? Instant() : in_2035("06-10T09:00"));
  }
}

// The job's next time after several changes of its days or policy, which all happen at `now`.
class ChangedDays : public MovedTimes {
 protected:
  static std::string next_after_all(std::vector<Job> versions, const std::string& last,
                                    const std::string& now) {
    Job job = versions.front();
    job.last_instant = in_2035(last);
    job.next = parse_schedule(job, TimeZone::utc())->next_after(job.last_instant);
    for (Job& changed : std::span(versions).subspan(1)) {
      changed.last_instant = job.last_instant;
      changed.decided_until = job.decided_until;
      const auto continued =
          continue_on_other_days(job, parse_schedule(job, TimeZone::utc()).value(), changed,
                                 parse_schedule(changed, TimeZone::utc()).value(), in_2035(now));
      job = changed;
      job.next = continued.next;
      job.decided_until = continued.decided_until.value_or(job.decided_until);
    }
    return format_rfc3339(job.next).substr(5, 11);
  }
};

TEST_F(ChangedDays, a_time_stays_done_when_the_policy_goes_before_its_day_reopens) {
  for (const Job& last : {closed("", ""), closed("05-10", "next"), closed("", "previous")}) {
    EXPECT_EQ(next_after_all({closed("05-10", "previous"), closed("05-10", ""), last},
                             "05-09T09:00", "05-09T12:00"),
              "06-10T09:00");
  }
}

TEST_F(ChangedDays, times_that_never_ran_come_back_when_their_days_reopen) {
  EXPECT_EQ(next_after_all({closed("02-01..2035-09-30", "next"), closed("", "next")}, "01-10T09:00",
                           "02-02T12:00"),
            "02-10T09:00");
  EXPECT_EQ(next_after_all({closed("05-10", "previous"), closed("05-10..2035-07-31", "previous"),
                            closed("", "previous")},
                           "05-09T09:00", "05-09T12:00"),
            "06-10T09:00");
  const std::string daily = "0 0 9 * * *";
  const Job open = closed("", "previous", daily);
  EXPECT_EQ(next_after_all({open, closed("05-12..2035-05-18", "previous", daily), open},
                           "05-11T09:00", "05-11T12:00"),
            "05-12T09:00");
}

TEST_F(ChangedDays, each_entry_of_a_list_keeps_its_outcome) {
  std::vector<Job> versions{closed("05-07..2035-05-10", "previous", ""),
                            closed("", "previous", "")};
  for (Job& job : versions) job.schedules = {"0 0 9 10 * *", "0 0 15 6 * *"};
  EXPECT_EQ(next_after_all(versions, "05-06T15:00", "05-06T16:00"), "06-06T15:00");
}

TEST_F(ChangedDays, an_entry_that_ran_early_does_not_cost_another_its_times) {
  std::vector<Job> versions{closed("05-30..2035-06-01", "previous", ""),
                            closed("", "previous", "")};
  for (Job& job : versions) job.schedules = {"0 0 9 1 * *", "0 0 15 * * *"};
  EXPECT_EQ(next_after_all(versions, "05-29T15:00", "05-29T16:00"), "05-30T15:00");
}

TEST_F(ChangedDays, a_shorter_closure_does_not_bring_back_its_first_day) {
  const std::string weekly = "0 0 9 * * mon";
  EXPECT_EQ(next_after_all({closed("", "next", weekly), closed("05-07..2035-05-15", "next", weekly),
                            closed("05-07..2035-05-08", "next", weekly)},
                           "05-07T09:00", "05-07T12:00"),
            "05-14T09:00");
}

TEST_F(ChangedDays, a_shorter_closure_does_not_bring_back_a_moved_run_or_an_entry) {
  const std::string weekly = "0 0 9 * * mon";
  std::vector<Job> versions{closed("05-07", "next", weekly),
                            closed("05-07..2035-05-15", "next", weekly),
                            closed("05-07..2035-05-08", "next", weekly)};
  EXPECT_EQ(next_after_all(versions, "05-08T09:00", "05-08T12:00"), "05-14T09:00");
  versions.front() = closed("", "next");
  for (Job& job : versions) {
    job.schedule = "";
    job.schedules = {weekly, "0 0 10 * * mon"};
  }
  EXPECT_EQ(next_after_all(versions, "05-07T10:00", "05-07T12:00"), "05-14T09:00");
}

TEST_F(ChangedDays, times_move_by_the_local_clock_when_it_changes) {
  const std::string spring = "TZ=Europe/Berlin 0 0 1,9,10 25 * *";
  EXPECT_EQ(next_after_all({closed("03-25", "previous", spring),
                            closed("03-25..2035-03-26", "previous", spring)},
                           "03-24T08:00", "03-24T08:30"),
            "03-24T09:00");
  const std::string autumn = "TZ=Europe/Berlin 0 0 1,9 28 * *";
  EXPECT_EQ(next_after_all({closed("10-28", "previous", autumn), closed("", "previous", autumn)},
                           "10-27T07:00", "10-27T12:00"),
            "11-28T00:00");
}

TEST_F(MovedTimes, a_host_without_the_zone_keeps_the_rest_of_a_moved_day) {
  Job job = closed("05-10", "next", "0 0 9,15 10 * *");
  job.timezone = "Missing/Zone";
  job.last_instant = in_2035("05-11T09:00");
  job.next = in_2035("05-11T15:00");
  const auto schedule = parse_or_estimate_schedule(job, TimeZone::utc()).value();
  EXPECT_EQ(continue_on_other_days(job, schedule, job, schedule, in_2035("05-11T12:00")).next,
            job.next);
}

TEST_F(ChangedDays, a_change_between_the_times_of_a_moved_day_keeps_the_rest_of_it) {
  const std::string twice = "0 0 9,15 10 * *";
  EXPECT_EQ(next_after_all({closed("05-10", "previous", twice), closed("", "previous", twice)},
                           "05-09T09:00", "05-09T12:00"),
            "05-10T15:00");
  EXPECT_EQ(
      next_after_all({closed("05-10", "next", twice), closed("05-09..2035-05-10", "next", twice)},
                     "05-11T09:00", "05-11T12:00"),
      "05-11T15:00");
}

TEST_F(MovedTimes, a_clock_that_is_ahead_decides_nothing) {
  Job before = closed("", "next");
  before.disabled = true;
  before.last_instant = in_2035("01-10T09:00");
  const auto schedule = parse_schedule(before, TimeZone::utc()).value();
  EXPECT_LE(continue_on_other_days(before, schedule, before, schedule, in_2035("12-01T00:00"))
                .decided_until,
            before.last_instant);
}

TEST_F(MovedTimes, the_rest_of_a_day_comes_back_when_it_reopens) {
  const std::string twice = "0 0 9,15 10 * *";
  Job before = closed("05-10", "next", twice);
  before.decided_until = in_2035("05-11T09:00");
  before.next = in_2035("05-11T15:00");
  EXPECT_EQ(
      next(continue_on_other_days, before, closed("", "next", twice), "05-10T09:00", "05-10T13:00"),
      "05-10T15:00");
}

}  // namespace
}  // namespace dkron::model
