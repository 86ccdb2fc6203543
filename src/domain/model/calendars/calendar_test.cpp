#include "domain/model/calendars/calendar.h"

#include <gtest/gtest.h>

namespace dkron::model {
namespace {

std::string read(std::string_view text, const char* zone = "UTC") {
  const auto calendar =
      parse_calendar(text, *parse_rfc3339("2026-06-01T00:00:00Z"), *TimeZone::load(zone));
  if (!calendar) return calendar.error().message;
  auto json = JsonWriter::object();
  write_calendar_fields(json, calendar->days, calendar->recurrence);
  std::string fields = json.take();
  fields.pop_back();
  return fields.substr(fields.find('['));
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
      read("{}"),
      R"(a calendar must be an object with a list of dates, such as {"dates": ["2026-12-25"]})");
  EXPECT_TRUE(read("2026-12-25\n2026-12-26 - 2026-12-28").starts_with(R"(line 2, column 12: "-")"));
  EXPECT_TRUE(read("{\"dates\": []}\n{\"dates\": []}").starts_with("line 2, column 1: "));
}

TEST(Calendar, reads_a_plain_list_of_dates) {
  EXPECT_EQ(read("\xef\xbb\xbf# Closed\r\n2026-12-25 # Christmas\r\n\r\n2027-01-01,2027-01-06"),
            R"(["2026-12-25","2027-01-01","2027-01-06"])");
  EXPECT_EQ(read(R"(["2026-12-25"])"), R"(["2026-12-25"])");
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
  EXPECT_EQ(read("BEGIN:VCALENDAR\nBEGIN:VEVENT\nDTSTART:20261225\nSTATUS:CANCELLED\nEND:VEVENT\n"
                 "END:VCALENDAR\n"),
            "[]");
  EXPECT_EQ(read("BEGIN:VCALENDAR\nBEGIN:VEVENT\nDTSTART:20261225\nEND:VEVENT\nBEGIN:VEV"),
            "the calendar is incomplete: END:VCALENDAR is missing");
  EXPECT_EQ(read("BEGIN:VCALENDAR\nBEGIN:VEVENT\nEND:VEVENT\nEND:VCALENDAR"),
            "line 2: the event has no DTSTART");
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
            "line 4: DURATION: invalid ISO8601 duration format: X");
}

TEST(Calendar, a_rule_that_has_ended_keeps_its_days_for_backfills) {
  for (const std::string end : {"COUNT=2", "UNTIL=20200601"}) {
    EXPECT_EQ(one_event("DTSTART:20190102\nRRULE:FREQ=YEARLY;" + end),
              R"(["2019-01-02","2020-01-02"])");
  }
}

TEST(Calendar, times_in_utc_belong_to_the_days_of_people) {
  const std::string christmas = "DTSTART:20261224T230000Z\nDTEND:20261225T230000Z";
  EXPECT_EQ(one_event(christmas), R"(["2026-12-24..2026-12-25"])");
  EXPECT_EQ(one_event(christmas, "Europe/Berlin"), R"(["2026-12-25"])");
  EXPECT_EQ(one_event(christmas, "UTC", "X-WR-TIMEZONE:Europe/Berlin\n"), R"(["2026-12-25"])");
  EXPECT_EQ(one_event(christmas, "UTC", "X-WR-TIMEZONE:Middle/Earth\n"),
            R"(line 2: unknown time zone "Middle/Earth"; use an IANA name, such as Europe/Berlin)");
  EXPECT_EQ(one_event("DTSTART:20261225T0000Z"),
            "line 3: DTSTART has no valid date, such as 20261225");
}

}  // namespace
}  // namespace dkron::model
