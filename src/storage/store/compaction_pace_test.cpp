#include "storage/store/compaction_pace.h"

#include <gtest/gtest.h>

namespace dkron::store {
namespace {

TEST(CompactionPace, a_compaction_waits_for_a_burst_unless_it_is_behind) {
  ManualClock clock(Instant::from_unix(1'780'000'000));
  CompactionPace pace(clock);
  EXPECT_FALSE(pace.must_wait());
  pace.note_write();
  pace.note_flushed_files(7, 4);
  EXPECT_TRUE(pace.must_wait());
  pace.note_flushed_files(8, 4);
  EXPECT_FALSE(pace.must_wait());
  pace.note_flushed_files(0, 4);
  clock.advance(CompactionPace::kBurstGap);
  EXPECT_FALSE(pace.must_wait());
}

TEST(CompactionPace, endless_writes_leave_it_a_part_of_each_second) {
  ManualClock clock(Instant::from_unix(1'780'000'000));
  CompactionPace pace(clock);
  int free_ms = 0;
  for (int ms = 0; ms < 3'000; ++ms, clock.advance(milliseconds(1))) {
    pace.note_write();
    free_ms += pace.must_wait() ? 0 : 1;
  }
  EXPECT_EQ(free_ms, 3 * 150);
}

}  // namespace
}  // namespace dkron::store
