#include "lib/base/zone_names.h"

#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>

#include "lib/base/test_directory.h"
#include "lib/base/time_zone.h"

namespace dkron {
namespace {

// A time zone database that has only the zones which a test installs.
class OwnZones : public ::testing::Test {
 protected:
  void SetUp() override { ::setenv("TZDIR", directory_.path().c_str(), 1); }
  void TearDown() override { ::unsetenv("TZDIR"); }

  void install(const Path& name, const Path& rules_of) const {
    ASSERT_TRUE(make_directories((directory_.path() / name).parent_path()));
    ASSERT_TRUE(write_file(directory_.path() / name,
                           *read_file("/usr/share/zoneinfo" / rules_of, 1 << 20)));
  }
  void remove(const Path& name) const { std::filesystem::remove(directory_.path() / name); }
  static int hours_in_january(const TimeZone& zone) {
    return zone.to_civil(*parse_rfc3339("2026-01-15T00:00:00Z")).utc_offset_seconds / 3600;
  }

 private:
  testing_support::TemporaryDirectory directory_;
};

TEST_F(OwnZones, ResolvesLegacyNamesAndAnyCase) {
  install("America/New_York", "America/New_York");
  for (const char* name : {"US/Eastern", "us/eastern", "EST5EDT", "AMERICA/new_york"}) {
    const auto zone = TimeZone::load(name);
    ASSERT_TRUE(zone) << name;
    EXPECT_EQ(hours_in_january(*zone), -5);
    EXPECT_EQ(zone->name(), name);
  }
  EXPECT_TRUE(TimeZone::load("utc"));
  EXPECT_FALSE(TimeZone::load("US/Pacific"));
  EXPECT_FALSE(TimeZone::load("america"));
}

TEST_F(OwnZones, PicksUpNewAndChangedFiles) {
  EXPECT_FALSE(TimeZone::load("New/Town"));
  install("New/Town", "Europe/Berlin");
  const TimeZone zone = *TimeZone::load("New/Town");
  const std::uint64_t before = TimeZone::refresh();
  EXPECT_EQ(hours_in_january(zone), 1);

  install("New/Town", "Asia/Tokyo");
  EXPECT_EQ(TimeZone::refresh(), before + 1);
  EXPECT_EQ(hours_in_january(zone), 9);

  remove("New/Town");
  EXPECT_EQ(TimeZone::refresh(), before + 1);
  EXPECT_EQ(hours_in_january(*TimeZone::load("New/Town")), 9);
}

}  // namespace
}  // namespace dkron
