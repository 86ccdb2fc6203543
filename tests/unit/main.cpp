// The entry point of a program that holds the unit tests of several folders. It runs those of one
// folder, so that each folder still has a process and a result of its own.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdio>
#include <string>
#include <string_view>

namespace {

// Returns a filter for the tests that are defined below `folder`, such as "src/core/state".
std::string make_folder_filter(const std::string& folder) {
  const testing::UnitTest& all = *testing::UnitTest::GetInstance();
  std::string filter;
  for (int suite_index = 0; suite_index < all.total_test_suite_count(); ++suite_index) {
    const testing::TestSuite& suite = *all.GetTestSuite(suite_index);
    for (int test_index = 0; test_index < suite.total_test_count(); ++test_index) {
      const testing::TestInfo& test = *suite.GetTestInfo(test_index);
      if (std::string_view(test.file()).contains(folder + "/"))
        filter.append(suite.name()).append(".").append(test.name()).append(":");
    }
  }
  return filter;
}

}  // namespace

int main(int argc, char** argv) {
  testing::InitGoogleMock(&argc, argv);
  if (argc > 1) {
    const std::string filter = make_folder_filter(argv[1]);
    if (filter.empty()) {
      std::fprintf(stderr, "This program has no tests of the folder %s.\n", argv[1]);
      return 2;
    }
    GTEST_FLAG_SET(filter, filter);
  }
  return RUN_ALL_TESTS();
}
