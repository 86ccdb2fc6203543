#include "core/state/test_support.h"

namespace dkron::state::testing_support {
namespace {

TEST(Fences, every_recovery_leaves_room_for_the_old_quorum_whatever_its_clock_says) {
  for (const std::uint64_t version : {1U, 8U, 9U}) {
    Bench bench;
    bench.raise_version(version);
    bench.set_job(job_named("a"));
    std::uint64_t last = 0;
    std::int64_t second = 0;
    for (const std::int64_t now : {1L, kStart, kStart + 60, kStart - 3'600, 9 * kStart, kStart}) {
      store::RaiseFenceCommand command;
      model::set_time(command.mutable_now(), at(now));
      bench.apply(Kind::RaiseFence, command);
      bench.launch("a", ++second);
      const std::uint64_t fence = bench.changes_of<AttemptOpened>().at(0).fence;
      EXPECT_GT(fence, std::exchange(last, fence) + 200'000'000) << version << " " << now;
      EXPECT_LT(fence, std::uint64_t{1} << 53);
    }
  }
}

}  // namespace
}  // namespace dkron::state::testing_support
