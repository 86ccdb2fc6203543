// The syntax that Dkron 4 lacks, and the warnings about accepted expressions.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "lib/cron/schedule.h"

namespace dkron::cron {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

Result<Schedule> parse_in(std::string_view expression, std::string_view zone = "") {
  return Schedule::parse(expression, "job",
                         {.zone = *TimeZone::load(zone), .is_zone_named = !zone.empty()});
}

// The first days of 2026 on which it fires, as MM-DD.
std::string first_days(const std::string& day_fields, int count = 4) {
  const auto schedule = parse_in("0 0 0 " + day_fields);
  if (!schedule) return schedule.error().message;
  std::string days;
  Instant at = *parse_rfc3339("2025-12-31T12:00:00Z");
  for (int i = 0; i < count; ++i) {
    at = schedule->next_after(at);
    days += (i == 0 ? "" : " ") + format_rfc3339(at).substr(5, 5);
  }
  return days;
}

TEST(ExtendedSyntax, SelectsDaysRelativeToTheMonth) {
  EXPECT_EQ(first_days("L * *"), "01-31 02-28 03-31 04-30");
  EXPECT_EQ(first_days("l-2 * ?"), "01-29 02-26 03-29 04-28");
  EXPECT_EQ(first_days("15,L * *"), "01-15 01-31 02-15 02-28");
  EXPECT_EQ(first_days("LW * *", 5), "01-30 02-27 03-31 04-30 05-29");
  EXPECT_EQ(first_days("15W * *"), "01-15 02-16 03-16 04-15");
  EXPECT_EQ(first_days("1W 8 *", 1), "08-03");
  EXPECT_EQ(first_days("31W * *"), "01-30 03-31 05-29 07-31");
  EXPECT_EQ(first_days("? * FRI#3"), "01-16 02-20 03-20 04-17");
  EXPECT_EQ(first_days("* * 5L"), "01-30 02-27 03-27 04-24");
  EXPECT_EQ(first_days("* * mon#5,7#1"), "01-04 02-01 03-01 03-30");
  EXPECT_TRUE(parse_in("0 0 0 30W 2 *")->never_fires());
  EXPECT_FALSE(parse_in("0 0 0 L 2 *")->never_fires());
  for (const char* wrong : {"32W * *", "W * *", "L-31 * *", "* * L", "* * 5#6", "* * 8#1", "* L *"})
    EXPECT_THAT(first_days(wrong), HasSubstr("(hint: write L,")) << wrong;
}

TEST(ExtendedSyntax, SundayIsAlsoSeven) {
  EXPECT_EQ(first_days("* * 7", 2), "01-04 01-11");
  EXPECT_EQ(first_days("* * MON-SUN", 5), "01-01 01-02 01-03 01-04 01-05");
  EXPECT_EQ(first_days("* * 6-7"), "01-03 01-04 01-10 01-11");
  EXPECT_EQ(first_days("* * 7-1"), "01-04 01-05 01-11 01-12");
  EXPECT_FALSE(parse_in("0 0 0 * * 8"));
}

TEST(ExtendedSyntax, AcceptsBlanksAndZonesInAnyCase) {
  for (const char* text : {" @daily", "@daily\r\n", "@every  5m", " TZ=UTC 0 0 0 * * *",
                           "TZ=UTC @minutely", "TZ=europe/berlin @daily"}) {
    EXPECT_TRUE(parse_in(text)) << text;
  }
  for (const char* text : {" 0 0 0 * * 0-6 ", "TZ=Europe/Berlin @daily ", "@minutely", "@every 5m"})
    EXPECT_TRUE(parse_in(text, "Asia/Tokyo")) << text;
}

TEST(ExtendedSyntax, ReadsAOneOffTimeInTheZoneOfTheJob) {
  const Instant expected = *parse_rfc3339("2035-07-02T13:04:00Z");
  EXPECT_EQ(parse_in("@at 2035-07-02T15:04:00", "Europe/Berlin")->instant(), expected);
  EXPECT_EQ(parse_in("TZ=Europe/Berlin @at 2035-07-02 15:04")->instant(), expected);
  EXPECT_EQ(parse_in("@after 2035-07-02T15:04:00 <PT1H", "Europe/Berlin")->instant(), expected);
  EXPECT_THAT(parse_in("@at 2035-07-02T15:04:00").error().message,
              HasSubstr("set the job's timezone"));
  EXPECT_THAT(parse_in("@at 2026-10-25T02:30:00", "Europe/Berlin")->warnings(),
              ElementsAre(HasSubstr("twice in Europe/Berlin, so the job runs at "
                                    "2026-10-25T02:30:00+02:00")));
}

TEST(ExtendedSyntax, OffersTheSixFieldForm) {
  EXPECT_THAT(parse_in("30 2 * * * /bin/backup").error().message,
              HasSubstr(R"("0 30 2 * * *", and put the command)"));
  EXPECT_THAT(parse_in("0 0 9 * * MON, WED").error().message, HasSubstr("must not contain blanks"));
  EXPECT_THAT(parse_in("30 2 * * 1").error().message, HasSubstr(R"(as "0 30 2 * * 1")"));
  EXPECT_THAT(parse_in("0 30 2 * * ? *").error().message, HasSubstr(R"(write "0 30 2 * * ?")"));
}

TEST(ScheduleWarnings, NameWhatIsReadInASurprisingWay) {
  const std::pair<const char*, const char*> cases[] = {
      {"0 */90 * * * *", "*/90 selects only 0; for a fixed interval, use @every 90m"},
      {"0 5,0-59/90 * * * *", "selects only 0"},
      {"0 */45 * * * *", "starts again every hour"},
      {"0 0 0 */45 * *", "selects only 1; for a fixed interval, use @every 45d"},
      {"0 *-5 * * * *", "is read as *"},
      {"* 30 2 * * *", "60 times"},
      {"0 0 0 1-7 * mon", "either"},
      {"0 0 0 ? * 2-6", "Quartz"},
      {"@every -5m", "runs every 1s"},
      {"@every 2.5s", "runs every 2s"},
      {"TZ=UTC @daily", "overrides"}};
  for (const auto& [text, warning] : cases)
    EXPECT_THAT(parse_in(text, "Asia/Tokyo")->warnings(), ElementsAre(HasSubstr(warning))) << text;
  for (const char* text : {"* * * * * *", "*/10 5/15 */6 */2 */3 *", "0 */60 */24 * * *",
                           "0 0 9-17/5 * * 1-5", "0 0 0 ? * FRI#3", "@every 90m", "@weekly"})
    EXPECT_THAT(parse_in(text)->warnings(), ElementsAre()) << text;
}

}  // namespace
}  // namespace dkron::cron
