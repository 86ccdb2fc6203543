#include "roles/leader/restorer.h"

#include "core/runner/test_support.h"
#include "core/state/views.h"

namespace dkron::leader {
namespace {

TEST(Restorer, a_slow_clock_repeats_no_time_of_an_earlier_restore_or_a_deleted_job) {
  runner::testing_support::Leader leader;
  leader.bench.raise_version(9);
  Restorer restorer(leader.services());
  const auto restore = [&](std::uint64_t id) {
    const auto expect_success = [](const Result<void>& done) { EXPECT_TRUE(done); };
    for (const auto kind : {state::RestoreStep::Kind::Begin, state::RestoreStep::Kind::Finish}) {
      restorer.take({kind, id, 0, ""}, expect_success);
      leader.commit();
    }
    leader.work();
    leader.commit();
    return model::get_time(state::read_restore(leader.bench.store.reader())->decided_until());
  };
  const Instant first = restore(1);
  leader.clock.wall_now = leader.clock.wall() + minutes(-2);
  EXPECT_EQ(restore(2), first);
  leader.bench.set_job(runner::testing_support::job_named("a"));
  leader.bench.launch("a", first.unix_seconds() + 30 - runner::testing_support::kStart);
  store::DeleteJobCommand deletion;
  deletion.set_name("a");
  leader.bench.apply(state::Kind::DeleteJob, deletion);
  EXPECT_EQ(restore(4), first + seconds(30));
  leader.clock.wall_now = leader.clock.wall() + hours(-1);
  EXPECT_EQ(restore(3), leader.clock.wall()) << "the first clock was wrong";
}

}  // namespace
}  // namespace dkron::leader
