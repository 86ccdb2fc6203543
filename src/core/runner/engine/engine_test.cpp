#include "core/runner/engine/engine.h"

#include <cstdint>
#include <optional>
#include <string>

#include "core/runner/leader_fixture.h"
#include "core/state/pipelines/pipeline_rows.h"

namespace dkron::runner {
namespace {

// The job "a" has an open run, and is due again.
class EngineTest : public testing_support::LeaderFixture {
 protected:
  EngineTest() {
    bench_.set_job(testing_support::job_named("a"));
    bench_.launch("a", 1);
    bench_.aim_at("a", 5);
    bench_.changes.clear();
    leader_.loop.pass(seconds(5));
    EXPECT_TRUE(state::load_index(bench_.store.reader(), &leader_.index));
  }
  void start() {
    engine_.start({}, [this](const Result<Engine::Started>& result) { result_ = result; });
  }

  std::optional<Result<Engine::Started>> result_;
};

TEST_F(EngineTest, dispatches_the_open_runs_before_it_launches) {
  start();
  leader_.work();
  EXPECT_FALSE(launcher_.next_due());
  settle();
  EXPECT_EQ(result_.value().value().open_runs, 1U);
  EXPECT_EQ(dispatched(), (std::vector<std::int64_t>{1, 5}));
}

TEST_F(EngineTest, only_a_root_continues_after_the_run_ids_of_a_clock_that_was_ahead) {
  const std::int64_t now = leader_.clock.wall().unix_nanos();
  const std::int64_t ahead = now + Duration(minutes(3)).count();
  using Kind = state::ActiveRun::Kind;
  store::Root root;
  const auto add_run = [&](std::uint64_t uid, std::int64_t group, Kind kind = Kind::Regular) {
    root.set_uid(uid);
    root.set_group(group);
    bench_.store.batch().put(state::active_run_key(root), std::string(1, static_cast<char>(kind)));
  };
  for (std::uint64_t uid = 100; uid < 1'200; ++uid) add_run(uid, now - 1);
  add_run(2'000, ahead);
  const std::int64_t far_ahead = now + Duration(hours(24)).count();
  add_run(2'001, far_ahead);
  add_run(2'002, far_ahead, Kind::CatchUp);
  ASSERT_TRUE(bench_.store.commit());
  start();
  leader_.work();
  const std::int64_t first = groups_.next_for(2'000);
  EXPECT_GT(first, ahead);
  EXPECT_GT(groups_.next_for(2'000), first);
  EXPECT_GT(groups_.next_for(2'002), far_ahead);
  for (const std::uint64_t other : {1U, 100U, 2'001U})
    EXPECT_LT(groups_.next_for(other), now + Duration(seconds(1)).count());
  leader_.clock.advance(minutes(4));
  EXPECT_EQ(groups_.next_for(2'000), leader_.clock.wall().unix_nanos());
}

TEST_F(EngineTest, a_start_that_is_stopped_does_not_complete) {
  start();
  leader_.work();
  engine_.stop();
  settle();
  EXPECT_FALSE(result_);
  EXPECT_TRUE(dispatched().empty());
}

TEST_F(EngineTest, a_start_completes_during_a_shutdown_but_launches_nothing) {
  start();
  leader_.work();
  engine_.stop_launching();
  settle();
  EXPECT_TRUE(result_.value());
  EXPECT_TRUE(dispatched().empty());
}

TEST_F(EngineTest, can_start_again_after_a_failed_start) {
  leader_.workers.is_busy = true;
  start();
  EXPECT_EQ(result_.value().error().code, ErrorCode::Overloaded);
  leader_.workers.is_busy = false;
  start();
  settle();
  EXPECT_TRUE(result_.value());
}

}  // namespace
}  // namespace dkron::runner
