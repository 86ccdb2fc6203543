#include "storage/raft/log/disk_watch.h"

#include <gtest/gtest.h>

#include "storage/raft/log/write_guard.h"

namespace dkron::raft {
namespace {

TEST(DiskWatch, reports_a_nearly_full_disk_until_there_is_clearly_enough_space) {
  std::optional<std::uint64_t> free_bytes = DiskWatch::kMinFreeBytes;
  DiskWatch watch([&free_bytes] { return free_bytes; });
  EXPECT_EQ(watch.update(seconds(1), 5, 5), "");
  --*free_bytes;
  EXPECT_TRUE(watch.update(seconds(2), 5, 5).starts_with("the disk is nearly full"));
  free_bytes = DiskWatch::kRecoveredFreeBytes - 1;
  EXPECT_NE(watch.update(seconds(3), 5, 5), "");
  ++*free_bytes;
  EXPECT_EQ(watch.update(seconds(4), 5, 5), "");
}

TEST(DiskWatch, reports_a_log_that_makes_no_progress_whatever_the_free_space) {
  DiskWatch watch([] { return std::nullopt; });
  EXPECT_EQ(watch.update(seconds(1), 5, 5), "");
  EXPECT_EQ(watch.update(seconds(100), 9, 5), "") << "an idle log is not stalled";
  EXPECT_EQ(watch.update(seconds(104), 9, 6), "");
  EXPECT_EQ(watch.update(seconds(108), 9, 6), "");
  EXPECT_TRUE(watch.update(seconds(109), 9, 6).starts_with("the Raft log is not being written"));
  EXPECT_EQ(watch.update(seconds(110), 9, 7), "");
}

TEST(WriteGuard, names_the_errno_of_a_failed_write) {
  EXPECT_EQ(describe_write_failure("write failed: -5"), "write failed: Input/output error");
  EXPECT_EQ(describe_write_failure("io_submit: i/o error"), "io_submit: i/o error");
}

}  // namespace
}  // namespace dkron::raft
