#include <gtest/gtest.h>

#include <set>

#include "lib/cron/schedule.h"

namespace dkron::cron {
namespace {

TEST(Union, has_each_time_of_its_parts_once_in_any_order_of_searches) {
  const Options options{*TimeZone::load("Europe/Berlin")};
  const std::vector<std::string> parts{"0 */20 8-17 * * *", "@hourly", "0 30 2 * * *",
                                       "0 0 0 30 2 *", "@at 2035-10-28T03:07:00Z"};
  const Instant from = *parse_rfc3339("2035-10-27T00:00:00Z");  // The clocks go back a day later.
  std::set<Instant> all{from};
  for (const std::string& text : parts) {
    const Schedule part = *Schedule::parse(text, "", options);
    for (Instant t = from; !t.is_zero() && t < from + hours(72); t = part.next_after(t))
      all.insert(t);
  }
  const std::vector<Instant> times(all.begin(), all.end());
  const Schedule joint = *Schedule::parse_union(parts, "", options);
  for (std::size_t i = 1; i < times.size(); ++i)
    EXPECT_EQ(joint.next_after(times[i - 1]), times[i]);
  for (std::size_t i = times.size() - 1; i > 0; --i)
    EXPECT_EQ(joint.next_after(times[i - 1]), times[i]);
  EXPECT_FALSE(joint.never_fires());
  EXPECT_EQ(joint.warnings().back(), "entry 4 of schedules never fires");
}

TEST(Union, names_the_entry_that_it_refuses) {
  for (const char* entry : {"", "* *", "@every 1m", "@manually", "TZ=Asia/Tokyo @daily"}) {
    const auto joint = Schedule::parse_union({"@daily", entry}, "", {});
    ASSERT_FALSE(joint) << entry;
    EXPECT_TRUE(joint.error().message.starts_with("entry 2 of schedules"));
  }
  EXPECT_FALSE(Schedule::parse_union(std::vector<std::string>(17, "@daily"), "", {}));
}

}  // namespace
}  // namespace dkron::cron
