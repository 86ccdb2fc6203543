#include "lib/cron/run_days.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <random>
#include <set>

#include "lib/cron/schedule.h"

namespace dkron::cron {
namespace {

using testing::ElementsAre;

Instant midnight(const std::string& date) {
  return parse_rfc3339(date + "T00:00:00Z").value();
}

Schedule closed_on(const std::vector<std::string>& dates, const std::string& expression,
                   OnClosed on_closed) {
  std::vector<DayRange> ranges;
  for (const std::string& date : dates) {
    const auto day = static_cast<std::int32_t>(midnight(date).unix_seconds() / 86'400);
    ranges.push_back({day, day});
  }
  const auto open = std::make_shared<const Days>(Days::all().without(Days(ranges)));
  return Schedule::parse(expression, "", {.zone = {}, .days = open, .on_closed = on_closed})
      .value();
}

std::vector<std::string> run_dates(const Schedule& schedule, const std::string& from, int count) {
  std::vector<std::string> dates;
  for (Instant time = midnight(from); count > 0; --count) {
    time = schedule.next_after(time);
    dates.push_back(format_rfc3339(time).substr(0, 10));
  }
  return dates;
}

TEST(RunDays, a_monthly_time_moves_to_the_nearest_open_day) {
  const auto dates = [](OnClosed on_closed) {
    return run_dates(closed_on({"2035-05-01", "2035-05-02"}, "0 0 9 1 * *", on_closed),
                     "2035-04-15", 2);
  };
  EXPECT_THAT(dates(OnClosed::Skip), ElementsAre("2035-06-01", "2035-07-01"));
  EXPECT_THAT(dates(OnClosed::Next), ElementsAre("2035-05-03", "2035-06-01"));
  EXPECT_THAT(dates(OnClosed::Previous), ElementsAre("2035-04-30", "2035-06-01"));
}

// 1 June 2035 is a Friday, and 30 April a Monday.
TEST(RunDays, a_schedule_of_working_days_never_moves_to_a_weekend) {
  const auto first = [](const char* closed, const char* expression, OnClosed on_closed,
                        const char* from) {
    return run_dates(closed_on({closed}, expression, on_closed), from, 1).front();
  };
  EXPECT_EQ(first("2035-06-01", "0 0 9 1W * *", OnClosed::Next, "2035-06-01"), "2035-06-04");
  EXPECT_EQ(first("2035-06-01", "0 0 9 * * 1-5", OnClosed::Next, "2035-06-01"), "2035-06-04");
  EXPECT_EQ(first("2035-06-01", "0 0 9 1 * *", OnClosed::Next, "2035-06-01"), "2035-06-02");
  EXPECT_EQ(first("2035-04-30", "0 0 9 LW * *", OnClosed::Previous, "2035-04-02"), "2035-04-27");
}

TEST(RunDays, agrees_with_moving_each_day_separately) {
  constexpr std::int32_t kFirst = 23'741;
  constexpr std::int32_t kLast = kFirst + 900;
  std::mt19937 random(7);  // NOLINT(cert-msc32-c,cert-msc51-cpp): the test is reproducible.
  for (int round = 0; round < 300; ++round) {
    std::vector<DayRange> closed;
    for (auto count = random() % 12; count > 0; --count) {
      const auto day = kFirst + static_cast<std::int32_t>(random() % 900);
      closed.push_back({day, day + static_cast<std::int32_t>(random() % (round % 4 ? 4 : 150))});
    }
    const auto open = std::make_shared<const Days>(Days::all().without(Days(closed)));
    const char* text = std::array{"0 0 9 1 * *", "0 0 9 * * sun", "0 0 9 L 2,3 *"}[random() % 3];
    const int step = round % 3 - 1;
    const auto on_closed = step == 0  ? OnClosed::Skip
                           : step > 0 ? OnClosed::Next
                                      : OnClosed::Previous;
    const Schedule plain = Schedule::parse(text, "", {}).value();
    const Schedule moved =
        Schedule::parse(text, "", {.zone = {}, .days = open, .on_closed = on_closed}).value();
    std::set<std::int32_t> expected;
    for (auto day = kFirst - 100; (day = plain.day_of(plain.next_after_day(day))) < kLast + 500;) {
      for (std::int32_t distance = 0; distance <= kMoveLimitDays; ++distance) {
        const std::int32_t to = day + step * distance;
        if (open->next(to) != to) continue;
        expected.insert(to);
        break;
      }
    }
    for (auto day = kFirst; day < kLast && day < *expected.rbegin(); day += 3)
      ASSERT_EQ(moved.day_of(moved.next_after_day(day)), *expected.upper_bound(day)) << round;
  }
}

TEST(RunDays, nothing_moves_back_from_beyond_the_end_of_a_calendar) {
  const auto open = std::make_shared<const Days>(std::vector<DayRange>{{23'741, 24'105}});  // 2035.
  const Schedule schedule =
      Schedule::parse("0 0 9 15 * *", "",
                      {.zone = {}, .days = open, .on_closed = OnClosed::Previous})
          .value();
  EXPECT_TRUE(schedule.next_after(midnight("2035-12-16")).is_zero());
}

TEST(RunDays, a_change_of_the_calendar_neither_loses_nor_repeats_a_moved_time) {
  const auto after_change = [](OnClosed on_closed, const std::vector<std::string>& before,
                               const std::vector<std::string>& after, const char* today,
                               const char* expression = "0 0 9 1 * *") {
    const Instant now = midnight(today) + hours(12);
    const Schedule old = closed_on(before, expression, on_closed);
    return format_rfc3339(
        closed_on(after, expression, on_closed).continue_from(old, old.next_after(now), now));
  };
  // It has run, and its day is closed or reopened afterwards.
  EXPECT_EQ(after_change(OnClosed::Next, {}, {"2035-05-01"}, "2035-05-01"), "2035-06-01T09:00:00Z");
  EXPECT_EQ(after_change(OnClosed::Previous, {"2035-05-01"}, {}, "2035-04-30"),
            "2035-06-01T09:00:00Z");
  // It has not run, and its new time has passed.
  EXPECT_EQ(after_change(OnClosed::Next, {"2035-05-01"}, {}, "2035-05-01"), "2035-05-01T09:00:00Z");
  EXPECT_EQ(after_change(OnClosed::Previous, {}, {"2035-05-01"}, "2035-04-30"),
            "2035-04-30T09:00:00Z");
  // A daily job has that time anyway.
  EXPECT_EQ(after_change(OnClosed::Previous, {}, {"2035-05-01"}, "2035-04-30", "0 0 9 * * *"),
            "2035-05-02T09:00:00Z");
}

}  // namespace
}  // namespace dkron::cron
