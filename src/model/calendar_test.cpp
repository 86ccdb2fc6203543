#include "model/calendar.h"

#include <gtest/gtest.h>

namespace dkron::model {
namespace {

std::string read(std::string_view text, const char* zone = "UTC") {
  const auto days = parse_calendar(text, *TimeZone::load(zone));
  if (!days) return days.error().message;
  std::string dates;
  append_dates(&dates, *days);
  return dates;
}

TEST(Calendar, has_dates_and_ranges_in_any_order) {
  EXPECT_EQ(read(R"({"dates":["2026-12-28..2026-12-31","2026-12-25","2027-01-01"],"name":"x"})"),
            R"(["2026-12-25","2026-12-28..2027-01-01"])");
  EXPECT_EQ(read(R"({"dates":[]})"), "[]");
}

TEST(Calendar, refuses_what_is_no_date) {
  for (const char* text : {"2026-02-30", "2026-1-1", "", "-026-01-01", "2026-01-02..2026-01-01"}) {
    const std::string answer = read(R"({"dates":[")" + std::string(text) + "\"]}");
    EXPECT_TRUE(answer.starts_with('"' + std::string(text) + "\" is not a date")) << answer;
  }
  EXPECT_EQ(
      read("[]"),
      R"(a calendar must be an object with a list of dates, such as {"dates": ["2026-12-25"]})");
  EXPECT_TRUE(read("x").starts_with("the calendar is neither JSON nor iCalendar"));
}

TEST(Calendar, reads_the_events_of_calendar_programs) {
  EXPECT_EQ(
      read("BEGIN:VCALENDAR\r\n"
           "BEGIN:VTIMEZONE\r\nDTSTART:19700329T020000\r\nRRULE:FREQ=YEARLY\r\nEND:VTIMEZONE\r\n"
           "BEGIN:VEVENT\r\nDTSTART;VALUE=DATE:20261225\r\nDTEND;VALUE=DATE:20261227\r\n"
           "SUMMARY:Christmas\r\nEND:VEVENT\r\n"
           "BEGIN:VEVENT\r\nDTSTART;VALUE=DATE:2027\r\n 0101\r\nEND:VEVENT\r\n"
           "BEGIN:VEVENT\r\nDTSTART;TZID=Europe/Berlin:20270301T090000\r\n"
           "DTEND;TZID=Europe/Berlin:20270302T170000\r\nEND:VEVENT\r\nEND:VCALENDAR\r\n"),
      R"(["2026-12-25..2026-12-26","2027-01-01","2027-03-01..2027-03-02"])");
  EXPECT_EQ(
      read("BEGIN:VCALENDAR\nBEGIN:VEVENT\nRRULE:FREQ=YEARLY\nDTSTART:20261225\nEND:VEVENT\n"),
      "the event on 2026-12-25 repeats (RRULE:FREQ=YEARLY), which is not supported. Add a separate "
      "event for each day, or list the days in {\"dates\": [...]}");
  EXPECT_EQ(read("BEGIN:VCALENDAR\nBEGIN:VEVENT\nDTSTART:20261225\nSTATUS:CANCELLED\nEND:VEVENT\n"
                 "END:VCALENDAR\n"),
            "[]");
  EXPECT_EQ(read("BEGIN:VCALENDAR\nBEGIN:VEVENT\nDTSTART:20261225\nEND:VEVENT\nBEGIN:VEV"),
            "the calendar is incomplete: END:VCALENDAR is missing");
  EXPECT_EQ(read("BEGIN:VCALENDAR\nBEGIN:VEVENT\nEND:VEVENT\n"),
            "a calendar event has no valid start date");
}

std::string one_event(const std::string& lines, const char* zone = "UTC",
                      const std::string& head = "") {
  return read(
      "BEGIN:VCALENDAR\n" + head + "BEGIN:VEVENT\n" + lines + "\nEND:VEVENT\nEND:VCALENDAR\n",
      zone);
}

TEST(Calendar, an_event_may_say_how_long_it_is) {
  const std::pair<const char*, const char*> cases[] = {
      {"DTSTART:20261225\nDURATION:P2D", R"(["2026-12-25..2026-12-26"])"},
      {"DTSTART:20261225\nDURATION:P1W", R"(["2026-12-25..2026-12-31"])"},
      {"DTSTART:20261225T220000\nDURATION:PT2H", R"(["2026-12-25"])"},
      {"DTSTART:20261225T220000\nDURATION:+PT2H1M", R"(["2026-12-25..2026-12-26"])"}};
  for (const auto& [lines, dates] : cases) EXPECT_EQ(one_event(lines), dates) << lines;
  EXPECT_EQ(one_event("DTSTART:20261225\nDURATION:x"),
            "a calendar event has an invalid duration: invalid ISO8601 duration format: x");
}

TEST(Calendar, times_in_utc_belong_to_the_days_of_people) {
  const std::string christmas = "DTSTART:20261224T230000Z\nDTEND:20261225T230000Z";
  EXPECT_EQ(one_event(christmas), R"(["2026-12-24..2026-12-25"])");
  EXPECT_EQ(one_event(christmas, "Europe/Berlin"), R"(["2026-12-25"])");
  EXPECT_EQ(one_event(christmas, "UTC", "X-WR-TIMEZONE:Europe/Berlin\n"), R"(["2026-12-25"])");
  EXPECT_EQ(one_event(christmas, "UTC", "X-WR-TIMEZONE:Middle/Earth\n"),
            "the calendar has an invalid time zone: unknown time zone Middle/Earth");
  EXPECT_EQ(one_event("DTSTART:20261225T0000Z"), "a calendar event has no valid start date");
}

}  // namespace
}  // namespace dkron::model
