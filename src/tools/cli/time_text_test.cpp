#include "tools/cli/time_text.h"

#include <gtest/gtest.h>

namespace dkron::cli {
namespace {

TEST(TimeText, durations_have_at_most_two_units) {
  EXPECT_EQ(readable_duration(microseconds(120'900)), "120ms");
  EXPECT_EQ(readable_duration(milliseconds(4'290)), "4.2s");
  EXPECT_EQ(readable_duration(seconds(190)), "3m10s");
  EXPECT_EQ(readable_duration(hours(2) + seconds(59)), "2h");
  EXPECT_EQ(readable_duration(hours(76)), "3d4h");
  const Instant now = Instant::from_unix(1'780'000'000);
  EXPECT_EQ(relative_time(now + milliseconds(5'500), now), "in 5s");
  EXPECT_EQ(relative_time(now - minutes(125), now), "2h5m ago");
  EXPECT_EQ(relative_time(Instant(), now), "-");
}

TEST(TimeText, sentences_get_local_times_except_where_they_are_copied) {
  const auto shown = [](const char* text) {
    return with_local_times(text, TimeZone::fixed(hours(2)));
  };
  EXPECT_EQ(shown("2026-03-01T05:00:00.25Z: it ran (2026-03-01T05:00:00+01:00)."),
            "2026-03-01 07:00:00 +02:00: it ran (2026-03-01 06:00:00 +02:00).");
  EXPECT_EQ(shown("See `a`. Until 2026-03-01T05:00:00Z."),
            "See `a`. Until 2026-03-01 07:00:00 +02:00.");
  for (const char* kept :
       {"", "on 2026-03-01, 1.5 times: T...", "@at 2026-03-01T05:00:00Z",
        "add --until 2026-03-01T05:00:00Z", "`dkron job explain a 2026-03-01T05:00:00Z`",
        "backups/2026-03-01T05:00:00Z"})
    EXPECT_EQ(shown(kept), kept);
}

TEST(TimeText, sentences_get_short_durations_except_where_they_are_copied) {
  const auto shown = [](const char* text) { return with_local_times(text, TimeZone::utc()); };
  EXPECT_EQ(shown("11.524s late"), "11.5s late");
  EXPECT_EQ(shown("no success within 24h0m0s."), "no success within 1d.");
  EXPECT_EQ(shown("1h30m0s: after 5m0s, then (2h5m7.5s)"), "1h30m: after 5m, then (2h5m)");
  for (const char* kept : {"7.65ms", "90m", "5m0small", "job-5m0s", "5m0s.log", "@every 1h0m0s",
                           "add --timeout 1h0m0s", "`sleep 5m0s`", "\"5m0s\""})
    EXPECT_EQ(shown(kept), kept);
}

TEST(TimeText, arguments_are_times_dates_or_offsets) {
  const Instant now = *parse_rfc3339("2026-03-10T12:00:00Z");
  const auto read = [now](const std::string& text) {
    const auto time = parse_time_argument(text, now, now, TimeZone::fixed(hours(2)));
    return time ? format_rfc3339(*time) : "invalid";
  };
  EXPECT_EQ(read("2026-03-01"), "2026-02-28T22:00:00Z");
  EXPECT_EQ(read("-2d"), "2026-03-08T12:00:00Z");
  EXPECT_EQ(read("2026-03-01T05:00:00+01:00"), "2026-03-01T04:00:00Z");
  EXPECT_EQ(read("2026-02-30"), "invalid");
  EXPECT_EQ(read("yesterday"), "2026-03-08T22:00:00Z");
  EXPECT_EQ(read("tomorrow 02:30"), "2026-03-11T00:30:00Z");
  EXPECT_EQ(read("2026-03-01 05:00:00 +01:00"), "2026-03-01T04:00:00Z");
  EXPECT_EQ(read("2026-03-01 05:00:00 UTC"), "2026-03-01T05:00:00Z");
  EXPECT_EQ(read("todays"), "invalid");
}

}  // namespace
}  // namespace dkron::cli
