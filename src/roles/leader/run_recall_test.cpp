#include "roles/leader/run_recall.h"

#include "coordination/cluster/test_support.h"
#include "core/state/views.h"
#include "domain/model/rows.h"
#include "lib/base/checksum.h"

namespace dkron::leader {
namespace {

using namespace cluster::testing_support;
using cluster::testing_support::ManualClock;
using runner::testing_support::at;
using runner::testing_support::job_named;
using runner::testing_support::kStart;

const std::uint64_t kJob = checksum64("a");

// A leader behind a recovery, with the job "a" (uid 1); n1 and n2 are other nodes.
class RunRecallTest : public testing::Test {
 protected:
  RunRecallTest() {
    store::SetJobCommand job;
    *job.mutable_definition() = job_named("a");
    model::set_time(job.mutable_next(), at(kStart - 100));
    leader_.bench.apply(state::Kind::SetJob, job);
    EXPECT_TRUE(state::load_index(leader_.bench.store.reader(), &leader_.index));
    peers_.apply(member("n1"));
    peers_.apply(member("n2"));
  }
  void start() {
    recall_.start([this](runner::Decided decided) { decided_ = std::move(decided); });
    leader_.loop.run();
  }
  void answer(std::vector<model::KnownRun> runs) {
    ASSERT_FALSE(client_.lists.empty());
    const auto done = std::move(client_.lists.front().second);
    client_.lists.pop_front();
    done(std::move(runs));
    leader_.loop.run();
  }
  std::vector<store::OpenGroup> open_runs() {
    return state::list_open_work(leader_.bench.store.reader())->groups;
  }

  runner::testing_support::Leader leader_;
  cluster::PeerTable peers_{leader_.clock, "global"};
  FakeClient client_;
  Instant recovered_at_ = at(kStart - 10);
  std::optional<runner::Decided> decided_;
  runner::GroupIds groups_{leader_.clock};
  runner::Launcher launcher_{leader_.services(), groups_};
  runner::Runner runner_{leader_.services(), groups_};
  RunRecall recall_{{leader_.services(),
                     {{"own", 1},
                      [](Instant) { return std::vector<model::KnownRun>(); },
                      [this] { return recovered_at_; }},
                     peers_,
                     client_,
                     launcher_,
                     runner_}};
};

TEST_F(RunRecallTest, asks_nobody_when_there_was_no_recovery_of_late) {
  recovered_at_ = {};
  start();
  EXPECT_TRUE(decided_);
  recovered_at_ = at(kStart) - RunRecall::kAskFor - seconds(1);
  decided_.reset();
  start();
  EXPECT_TRUE(decided_);
  EXPECT_TRUE(client_.lists.empty());
}

TEST_F(RunRecallTest, takes_unknown_runs_into_the_state_and_decides_what_was_due_until_then) {
  start();
  answer({{{1, 77, 1}, kJob, at(kStart - 60)}});
  EXPECT_FALSE(decided_) << "n2 has not answered";
  answer({{{1, 77, 1}, kJob, at(kStart - 60)},
          {{2, 88, 1}, kJob, at(kStart)},
          {{1, 99, 1}, checksum64("lost"), at(kStart)}});
  leader_.work();    // Looks which of them the state knows.
  leader_.commit();  // Takes in the other.
  ASSERT_TRUE(decided_);
  EXPECT_EQ(decided_->jobs, (std::map<std::uint64_t, Instant>{{1, at(kStart - 60)}}));
  const auto runs = open_runs();
  ASSERT_EQ(runs.size(), 1U);
  EXPECT_EQ(runs[0].group(), 77);
  ASSERT_EQ(runs[0].targets_size(), 2);
  EXPECT_EQ(runs[0].targets(0).node(), "n1");
  EXPECT_EQ(runs[0].targets(0).journal(), 4711U);
  EXPECT_EQ(model::get_time(runs[0].scheduled_at()), at(kStart - 60));
}

TEST_F(RunRecallTest, a_step_of_an_unknown_root_shows_that_its_due_times_may_have_run) {
  store::SetJobCommand step;
  *step.mutable_definition() = job_named("b", "a");
  leader_.bench.apply(state::Kind::SetJob, step);
  ASSERT_TRUE(state::load_index(leader_.bench.store.reader(), &leader_.index));
  const auto step_of_root = [](std::int64_t second) -> model::KnownRun {
    const std::int64_t root = at(second).unix_nanos();
    return {{2, root + 1, 1}, checksum64("b"), {}, {model::RunOrigin::Cause::Parent, 1, 1, root}};
  };
  store::ManualRunCommand known;
  known.set_name("a");
  known.set_group(at(kStart - 20).unix_nanos());
  known.add_targets("n1");
  ASSERT_EQ(leader_.bench.apply(state::Kind::ManualRun, known).code, ErrorCode::Ok);
  start();
  answer({step_of_root(kStart - 50)});
  answer({step_of_root(kStart - 20)});
  leader_.work();
  leader_.commit();
  ASSERT_TRUE(decided_);
  EXPECT_EQ(decided_->jobs, (std::map<std::uint64_t, Instant>{{1, at(kStart - 50)}}));
}

TEST_F(RunRecallTest, waits_for_loading_jobs_only_until_one_shows_a_launch) {
  leader_.index.begin_loading(leader_.bench.store.snapshot(), 1);
  start();
  EXPECT_TRUE(client_.lists.empty());
  state::JobSummary job;
  ASSERT_TRUE(leader_.index.find(1, &job));
  job.last_instant = at(kStart - 100);
  leader_.index.apply(state::JobChanged{job});
  leader_.loop.pass(RunRecall::kRetryPause);
  EXPECT_EQ(client_.lists.size(), 2U);
}

TEST_F(RunRecallTest, does_not_wait_for_a_node_that_hangs_and_takes_its_run_all_the_same) {
  start();
  answer({});
  EXPECT_FALSE(decided_);
  leader_.loop.pass(RunRecall::kPatience);
  ASSERT_TRUE(decided_);
  answer({{{1, 77, 1}, kJob}});
  leader_.work();
  leader_.commit();
  EXPECT_EQ(open_runs().size(), 1U);
  // What the state knows already is left alone.
  peers_.apply(member("n3"));
  recall_.on_peer_change("n3");
  leader_.loop.run();
  answer({{{1, 77, 1}, kJob}});
  leader_.work();
  EXPECT_TRUE(leader_.proposals.empty());
}

}  // namespace
}  // namespace dkron::leader
