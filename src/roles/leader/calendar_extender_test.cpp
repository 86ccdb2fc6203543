#include "roles/leader/calendar_extender.h"

#include "core/state/test_support.h"
#include "domain/model/calendars/dates.h"

namespace dkron::leader {
namespace {

TEST(CalendarExtender, ExtendsACalendarUnlessItWasReplaced) {
  state::testing_support::Bench bench;
  const auto apply = [&bench](const state::CalendarChange& change) {
    const auto command = state::plan_change(bench.store.reader(), change, TimeZone::utc(), {});
    return bench.apply(state::Kind::SetCalendar, *command).code;
  };
  const auto calendar = model::parse_calendar(
      "BEGIN:VCALENDAR\nBEGIN:VEVENT\nDTSTART:20261225\nRRULE:FREQ=YEARLY\nEND:VEVENT\nEND:"
      "VCALENDAR",
      *parse_rfc3339("2026-06-01T00:00:00Z"));
  ASSERT_EQ(apply({"closed", calendar->days, "", calendar->recurrence}), ErrorCode::Ok);
  EXPECT_TRUE(
      plan_extensions(bench.store.reader(), *parse_rfc3339("2125-06-01T00:00:00Z")).empty());

  const Instant late = *parse_rfc3339("2126-06-01T00:00:00Z");
  const auto changes = plan_extensions(bench.store.reader(), late);
  ASSERT_EQ(changes.size(), 1U);
  EXPECT_EQ(model::date_text(changes[0].days->ranges().back().last), "2226-12-25");
  EXPECT_EQ(apply(changes[0]), ErrorCode::Ok);
  EXPECT_TRUE(plan_extensions(bench.store.reader(), late).empty());
  EXPECT_EQ(apply(changes[0]), ErrorCode::Conflict);
}

}  // namespace
}  // namespace dkron::leader
