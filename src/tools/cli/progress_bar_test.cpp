#include "tools/cli/progress_bar.h"

#include <gtest/gtest.h>

namespace dkron::cli {
namespace {

TEST(ProgressLine, estimates_the_time_that_is_left) {
  EXPECT_EQ(progress_line("Work", 0.25, seconds(30), 79),
            "Work [=======                       ] 25%, 1m30s left");
}

TEST(ProgressLine, gives_no_estimate_at_the_start) {
  EXPECT_EQ(progress_line("Work", -1, seconds(30), 79), "Work [                              ] 0%");
}

TEST(ProgressLine, fits_a_narrow_terminal) {
  EXPECT_EQ(progress_line("Work", 2, seconds(30), 10), "Work [====");
}

}  // namespace
}  // namespace dkron::cli
