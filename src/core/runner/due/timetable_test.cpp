#include "core/runner/due/timetable.h"

#include <map>

#include "core/runner/test_support.h"
#include "lib/base/test_seed.h"

namespace dkron::runner {
namespace {

TEST(Timetable, DistantJobsShareEntriesAndAreDueOnTime) {
  constexpr std::uint64_t kJobs = 2 * Timetable::kSmallHeap;
  testing_support::Leader leader;
  SeededRandom random(test_seed());
  std::map<std::uint64_t, Instant> expected;
  std::map<std::uint64_t, Instant> reported;
  const auto on_due = [&](const std::vector<std::uint64_t>& uids) {
    for (const std::uint64_t uid : uids) reported.emplace(uid, leader.clock.wall());
  };
  Timetable timetable(leader.services(), on_due, nullptr, hours(24));
  const auto schedule = [&](std::uint64_t uid) {
    state::JobSummary job;
    job.uid = uid;
    job.name = std::to_string(uid);
    job.next = expected[uid] = leader.clock.wall() + minutes(11 + random.below(40));
    leader.index.apply(state::JobChanged{job});
    timetable.set(uid, job.next);
  };
  for (std::uint64_t uid = 1; uid <= kJobs; ++uid) schedule(uid);
  timetable.start();
  EXPECT_LE(timetable.entries(), Timetable::kSmallHeap + kJobs / Timetable::kBlockJobs + 1);
  for (int edit = 0; edit < 1'000; ++edit) schedule(1 + random.below(kJobs));
  for (int second = 0; second < 3'600; ++second) leader.loop.pass(seconds(1));
  EXPECT_TRUE(reported == expected);
}

TEST(Timetable, ARestartBringsBackAPostponedJobAfterTheClockSteppedBack) {
  testing_support::Leader leader;
  std::vector<std::uint64_t> reported;
  const auto on_due = [&](const std::vector<std::uint64_t>& uids) { reported = uids; };
  const auto on_clock_back = [] {};
  Timetable timetable(leader.services(), on_due, on_clock_back, seconds(1));
  state::JobSummary job;
  job.uid = 1;
  job.name = "a";
  job.next = leader.clock.wall();
  leader.index.apply(state::JobChanged{job});
  timetable.start();
  timetable.postpone(1, Instant());
  leader.clock.wall_now = job.next - hours(1);
  timetable.restart();
  EXPECT_EQ(timetable.nearest(), job.next);
}

}  // namespace
}  // namespace dkron::runner
