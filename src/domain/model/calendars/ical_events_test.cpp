// iCalendar files as programs and people write them. test_recurrence.py compares
// many more rules with python-dateutil.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "domain/model/calendars/calendar.h"
#include "domain/model/calendars/dates.h"

namespace dkron::model {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

Instant in_year(int year) {
  return *parse_rfc3339(std::to_string(year) + "-06-01T00:00:00Z");
}

std::string ical_event(const std::string& lines) {
  return "BEGIN:VEVENT\r\n" + lines + "\r\nEND:VEVENT\r\n";
}

Result<Calendar> read_ical(const std::string& contents) {
  return parse_calendar("BEGIN:VCALENDAR\r\n" + contents + "END:VCALENDAR\r\n", in_year(2026),
                        TimeZone::utc());
}

// Its first ranges, or the error.
std::string first_ranges(const Result<Calendar>& calendar, std::size_t count = 4) {
  if (!calendar) return calendar.error().message;
  std::string text;
  for (const cron::DayRange& range : calendar->days.ranges()) {
    if (count-- == 0) break;
    text += (text.empty() ? "" : " ") + date_text(range.first);
    if (range.last != range.first) text += ".." + date_text(range.last);
  }
  return text;
}

TEST(IcalEvents, AreNeitherDroppedNorMisread) {
  const std::string alarm = "\r\nBEGIN:VALARM\r\nDURATION:P2D\r\nEND:VALARM";
  const std::pair<std::string, const char*> cases[] = {
      {ical_event("DTSTART:20270501" + alarm), "2027-05-01"},
      {ical_event("DURATION:P3D\r\nDTSTART:20270501" + alarm), "2027-05-01..2027-05-03"},
      {ical_event("DTSTART:20270501\r\nDURATION:P0D"), "2027-05-01"},
      {"begin:vevent \rdtstart;value=date:20270501 \rEnd:VEvent\r", "2027-05-01"},
      {"  BEGIN:VEVENT\n    DTSTART:20270501\n  END:VEVENT\n", "2027-05-01"},
      {ical_event("DTSTART:20270501") + "END:VCALENDAR\nBEGIN:VCALENDAR\n" +
           ical_event("DTSTART:20270601"),
       "2027-05-01 2027-06-01"},
      {"X-WR-TIMEZONE:Tokyo Standard Time\n" + ical_event("DTSTART:20270430T200000Z"),
       "2027-05-01"},
      {"X-WR-TIMEZONE:Nowhere\n" + ical_event("DTSTART:20270501"), "2027-05-01"},
      {ical_event("DTSTART;TZID=(UTC+01:00) Bern:20270501T230000"), "2027-05-01"},
      {"BEGIN:VEVENT\nDTSTART:20270501\n" + ical_event("DTSTART:20270601"),
       "2027-05-01 2027-06-01"},
      {"END:VCALENDAR\n" + ical_event("DTSTART:20270601"), "2027-06-01"},
      {"BEGIN:VEVENT\n  UID:a\n  DTSTART:20270501\n  DTEND:20270503\nEND:VEVENT\n",
       "2027-05-01..2027-05-02"},
      {ical_event("DTSTART:20270501\nDESCRIPTION:It was\n STATUS:Cancelled"), "2027-05-01"},
      {ical_event("DTSTART:20270501\nBEGIN:VALARM") + "END:VCALENDAR\n\x1a\n", "2027-05-01"}};
  for (const auto& [text, days] : cases) EXPECT_EQ(first_ranges(read_ical(text)), days) << text;
}

TEST(IcalEvents, RecurWithExceptions) {
  const std::string weekly =
      "UID:a\nDTSTART;TZID=America/New_York:20270104T210000\nRRULE:FREQ=WEEKLY";
  const std::pair<std::string, const char*> cases[] = {
      {ical_event(weekly + ";UNTIL=20270112T020000Z"), "2027-01-04 2027-01-11"},
      {ical_event(weekly + ";UNTIL=20270112T015959Z"), "2027-01-04"},
      {ical_event(weekly + ";COUNT=3\nEXDATE:20270112T020000Z\nRDATE;VALUE=DATE:20270301"),
       "2027-01-04 2027-01-18 2027-03-01"},
      {ical_event("UID:a\nRECURRENCE-ID:20270112T020000Z\nDTSTART:20270113") +
           ical_event(weekly + ";COUNT=3") +
           ical_event("UID:a\nRECURRENCE-ID:20270119T020000Z\nSTATUS:CANCELLED"),
       "2027-01-04 2027-01-13"},
      {ical_event("DTSTART:20241231\nDTEND:20250102\nRRULE:freq=yearly;until=20261231"),
       "2024-12-31..2025-01-01 2025-12-31..2026-01-01 2026-12-31..2027-01-01"},
      {ical_event("UID:a\nDTSTART:20271225\nRRULE:FREQ=YEARLY;UNTIL=20291224T230000Z") +
           ical_event("UID:a\nRECURRENCE-ID:20281224T230000Z\nDTSTART:20281227"),
       "2027-12-25 2028-12-27 2029-12-25"},
      {"X-WR-TIMEZONE:Europe/Berlin\n" +
           ical_event(
               "DTSTART:20271224T230000Z\nRRULE:FREQ=YEARLY;UNTIL=20291225\nEXDATE:20281225"),
       "2027-12-25 2029-12-25"},
      {ical_event(
           "DTSTART:20271224T230000Z\nDTEND:20271225T230000Z\nX-MICROSOFT-CDO-ALLDAYEVENT:TRUE"),
       "2027-12-25"},
      {ical_event("DTSTART;TZID=Customized:20271225T000000\nRRULE:FREQ=YEARLY;UNTIL="
                  "20291224T230000Z\nEXDATE:20281224T230000Z"),
       "2027-12-25 2029-12-25"},
      {ical_event("DTSTART:20250129\nRRULE:RSCALE=CHINESE;FREQ=YEARLY"),
       "line 4: RRULE: the part \"RSCALE\" is not supported"},
      {ical_event("DTSTART:20270101\nRRULE:FREQ=MINUTELY;BYMONTH=2;BYMONTHDAY=30"),
       "line 4: RRULE: a calendar holds whole days, so FREQ must be DAILY, WEEKLY, MONTHLY or "
       "YEARLY"}};
  for (const auto& [text, days] : cases) EXPECT_EQ(first_ranges(read_ical(text)), days) << text;
}

TEST(IcalEvents, ThatRecurNeverRunOut) {
  auto calendar = read_ical(ical_event("DTSTART:20260103\nRRULE:FREQ=WEEKLY\nEXDATE:23000106") +
                            ical_event("DTSTART:23000101"));
  ASSERT_TRUE(calendar && calendar->recurrence);
  EXPECT_EQ(date_text(calendar->recurrence->expanded_until), "2056-12-31");
  EXPECT_FALSE(needs_extension(*calendar->recurrence, in_year(2055)));
  EXPECT_TRUE(needs_extension(*calendar->recurrence, in_year(2056)));

  calendar = extend_calendar(calendar->days, *calendar->recurrence, in_year(2301));
  EXPECT_EQ(first_ranges(calendar, 3), "2300-01-01 2300-01-13 2300-01-20");
  auto json = JsonWriter::object();
  write_calendar_fields(json, calendar->days, calendar->recurrence);
  const auto again = parse_calendar(json.take(), in_year(2301));
  EXPECT_EQ(again->days.ranges(), calendar->days.ranges());
  EXPECT_EQ(again->recurrence->events, calendar->recurrence->events);
}

TEST(IcalEvents, WarnAboutWhatAddsNoDays) {
  EXPECT_THAT(
      read_ical(ical_event("DTSTART:20271126\nRRULE:FREQ=YEARLY;BYMONTH=11;BYDAY=4TH"))->warnings,
      ElementsAre(HasSubstr("its first day is 2028-11-23")));
  EXPECT_THAT(read_ical("BEGIN:VTODO\nDTSTART:20270101\nEND:VTODO\n")->warnings,
              ElementsAre(HasSubstr("line 2: VTODO is ignored"), HasSubstr("has no days")));
  EXPECT_THAT(
      read_ical(ical_event("DTSTART:20270101\nRRULE:FREQ=DAILY;BYMONTH=2;BYMONTHDAY=30"))->warnings,
      ElementsAre(HasSubstr("selects no day")));
}

}  // namespace
}  // namespace dkron::model
