// What a change of a calendar does to times that are already due (docs/schedules.md).
#include "core/runner/rules_fixture.h"
#include "core/state/calendars/calendars.h"

namespace dkron::runner {
namespace {

class CalendarEditTest : public testing_support::RulesFixture {
 protected:
  void set_days_off(const std::string& fields) {
    store::Calendar calendar;
    ASSERT_TRUE(google::protobuf::TextFormat::ParseFromString(fields, &calendar));
    const auto change =
        state::plan_change(bench_.store.reader(), {"off", state::get_days(calendar)},
                           TimeZone::utc(), leader_.clock.wall());
    ASSERT_EQ(bench_.apply(state::Kind::SetCalendar, change.value()).code, ErrorCode::Ok);
    settle();
  }
  // The job has three due times when the calendar changes.
  void change_while_behind(const std::string& fields) {
    set_days_off("");
    const auto calendar = state::find_calendar(bench_.store.reader(), "off").value();
    apply<store::SetJobCommand>(
        state::Kind::SetJob,
        "definition <name: 'a' schedule: '* * * * * *' not_on: 'off' "
        "missed_runs <policy: ALL window_ns: 60000000000>> next <seconds: " +
            std::to_string(testing_support::kStart + 1) +
            "> calendars_revision: " + std::to_string(calendar->revision()));
    step_down();
    pass_until(3);
    set_days_off(fields);
    fail_over();
  }
};

TEST_F(CalendarEditTest, excluding_the_day_keeps_only_the_oldest_due_time) {
  change_while_behind("days <first: 0 last: 40000>");
  EXPECT_THAT(dispatched(), testing::ElementsAre(1));
}

TEST_F(CalendarEditTest, excluding_another_day_keeps_all_due_times) {
  change_while_behind("days <first: 7 last: 9>");
  EXPECT_THAT(dispatched(), testing::ElementsAre(1, 2, 3));
}

}  // namespace
}  // namespace dkron::runner
