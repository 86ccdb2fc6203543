#include "roles/leader/control.h"

#include <set>

#include "core/runner/test_support.h"

namespace dkron::leader {
namespace {

TEST(LeaderControl, a_committed_write_is_not_refused_when_its_job_cannot_be_read_back) {
  runner::testing_support::Leader leader;
  // The log does not keep a response of this size for a repeated proposal.
  store::JobDefinition job = runner::testing_support::job_named("a");
  job.set_owner(std::string(state::kRememberedPayloadBytes, 'o'));
  leader.bench.set_job(job);
  runner::GroupIds groups(leader.clock);
  const executor::Registry executors;
  const cluster::PeerTable peers(leader.clock, "global");
  LeaderControl control(
      {leader.services(), groups, executors, peers, [] { return true; }, nullptr, nullptr});
  Result<model::Job> response;
  control.submit(state::ToggleJob{"a"}, [&](Result<model::Job> got) { response = std::move(got); });
  leader.work();

  ASSERT_TRUE(leader.bench.try_apply(leader.proposals.at(0).commands));
  leader.workers.is_busy = true;
  leader.commit();

  EXPECT_TRUE(leader.bench.definition("a").disabled());
  ASSERT_FALSE(response);
  EXPECT_EQ(response.error().code, ErrorCode::OutcomeUnknown);
}

TEST(LeaderControl, a_manual_run_of_a_root_follows_the_run_of_a_clock_that_was_ahead) {
  runner::testing_support::Leader leader;
  store::Root active;
  active.set_uid(leader.bench.set_job(runner::testing_support::job_named("a")));
  active.set_group((leader.clock.wall() + minutes(3)).unix_nanos());
  runner::GroupIds groups(leader.clock);
  groups.continue_after(active);
  const executor::Registry executors;
  const cluster::PeerTable peers(leader.clock, "global");
  LeaderControl control(
      {leader.services(), groups, executors, peers, [] { return true; }, nullptr, nullptr});
  control.submit(state::RunJob{"a"}, [](const Result<state::StartedRun>&) {});
  leader.work();

  ASSERT_TRUE(leader.bench.try_apply(leader.proposals.at(0).commands));
  EXPECT_GT(leader.bench.changes_of<state::AttemptOpened>().at(0).group, active.group());
}

TEST(LeaderControl, roots_that_follow_adjacent_runs_do_not_share_an_id) {
  const runner::testing_support::Leader leader;
  runner::GroupIds groups(leader.clock);
  std::set<std::int64_t> ids;
  for (const std::uint32_t uid : {1U, 2U}) {
    store::Root active;
    active.set_uid(uid);
    active.set_group((leader.clock.wall() + minutes(3)).unix_nanos() + uid);
    groups.continue_after(active);
    for (int count = 0; count < 100; ++count) ids.insert(groups.next_for(uid));
  }
  EXPECT_EQ(ids.size(), 200U);
}

}  // namespace
}  // namespace dkron::leader
