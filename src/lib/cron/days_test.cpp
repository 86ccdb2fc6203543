#include "lib/cron/days.h"

#include <gtest/gtest.h>

#include "lib/cron/schedule.h"

namespace dkron::cron {
namespace {

using Ranges = std::vector<DayRange>;

TEST(Days, join_ranges_that_touch) {
  EXPECT_EQ(Days({{7, 9}, {1, 2}, {3, 3}, {8, 12}, {5, 4}}).ranges(), (Ranges{{1, 3}, {7, 12}}));
}

TEST(Days, are_taken_out_of_others) {
  const Days days({{1, 10}, {20, 30}});
  EXPECT_EQ(days.without(Days({{0, 1}, {4, 5}, {10, 20}, {25, 40}})).ranges(),
            (Ranges{{2, 3}, {6, 9}, {21, 24}}));
  EXPECT_EQ(days.without(Days({{3, 25}})).ranges(), (Ranges{{1, 2}, {26, 30}}));
  EXPECT_TRUE(days.without(Days::all()).ranges().empty());
  EXPECT_EQ(days.with(Days({{11, 19}})).ranges(), (Ranges{{1, 30}}));
}

TEST(Days, are_found_from_a_day_on) {
  const Days days({{1, 3}, {7, 9}});
  EXPECT_EQ(days.next(0), 1);
  EXPECT_EQ(days.next(3), 3);
  EXPECT_EQ(days.next(4), 7);
  EXPECT_EQ(days.next(10), std::nullopt);
}

// 2026-01-01 is day 20454.
Schedule schedule(const char* text, Days days, Duration delay = Duration(0)) {
  Options options{*TimeZone::load("Europe/Berlin"), DstPolicy::Reference, delay};
  options.days = std::make_shared<const Days>(std::move(days));
  return *Schedule::parse(text, "job", options);
}

TEST(Days, leave_a_schedule_the_activations_of_their_dates) {
  const Instant before = *parse_rfc3339("2025-12-31T12:00:00+01:00");
  const auto next = [before](const Schedule& s) { return format_rfc3339(s.next_after(before)); };
  // The day is that of the schedule's zone.
  EXPECT_EQ(next(schedule("0 30 0 * * *", Days({{20455, 20455}}))), "2026-01-01T23:30:00Z");
  EXPECT_EQ(next(schedule("0 0 3 * * *", Days::all().without(Days({{20454, 20460}})))),
            "2026-01-08T02:00:00Z");
  // A delay may carry an activation into the next day.
  EXPECT_EQ(next(schedule("0 59 23 * * *", Days({{20454, 20454}}), minutes(5))),
            "2026-01-01T23:04:00Z");
}

TEST(Days, that_never_fit_end_the_search) {
  std::vector<DayRange> sundays;
  for (std::int32_t day = 20457; day < 40000; day += 7) sundays.push_back({day, day});
  const auto never = schedule("0 0 3 * * 1", Days(sundays));
  EXPECT_TRUE(never.next_after(Instant::from_unix(1'767'000'000)).is_zero());
  EXPECT_TRUE(schedule("* * * * * *", Days()).next_after(Instant::from_unix(0)).is_zero());
}

}  // namespace
}  // namespace dkron::cron
