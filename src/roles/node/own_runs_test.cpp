// What becomes of results on their way from the node to the leader.
#include "roles/node/own_runs.h"

#include "extensions/executor/builtin.h"
#include "lib/net/worker_pool.h"
#include "lib/process/test_support.h"

namespace dkron::node {
namespace {

using dkron::testing_support::run_until;
using dkron::testing_support::TemporaryDirectory;

class OwnRunsTest : public testing::Test {
 protected:
  void SetUp() override {
    executors_.add(executor::shell_descriptor(loop_, spawner_));
    OwnRuns::Options options{
        .environment = {loop_, workers_, system_clock(), system_random(), "node1",
                        node::open_disk(directory_.path(), {}).value(), executors_}};
    options.deliver = [this](rpc::RunResult result, rpc::ServerService::OnResult taken) {
      delivered_.push_back(std::move(result.execution));
      loop_.post([this, taken = std::move(taken)] {
        taken(is_led_ ? Result<rpc::RunResultAnswer>() : fail(ErrorCode::Unavailable, "no leader"));
        loop_.stop();
      });
    };
    auto opened = OwnRuns::open(std::move(options));
    ASSERT_TRUE(opened) << opened.error().message;
    runs_ = std::move(*opened);
    runs_->resume();
  }
  void order(std::int64_t group, Instant started_at = {}) {
    model::Job job;
    job.uid = 7;
    job.name = "backup";
    job.executor = "shell";
    job.executor_config = model::StringMap{{"command", "true"}};
    state::AttemptOpened attempt{
        std::make_shared<const model::Job>(job), group, "node1", 1, 1, Instant()};
    attempt.started_at = started_at;
    runs_->order(attempt);
  }
  void wait_for_deliveries(std::size_t count) {
    run_until(loop_, [this, count] { return delivered_.size() >= count; });
  }

  TemporaryDirectory directory_;
  net::Loop loop_;
  process::Spawner spawner_{loop_, dkron::testing_support::the_reaper.connect().value()};
  executor::Registry executors_;
  bool is_led_ = true;
  std::vector<model::Execution> delivered_;
  std::unique_ptr<OwnRuns> runs_;
  net::WorkerPool workers_{2};
};

TEST_F(OwnRunsTest, ends_nothing_in_the_name_of_another_node) {
  EXPECT_FALSE(runs_->stop({"node2", {7, 1, 1}, "by me"}).has_value());
  order(1);
  wait_for_deliveries(1);
  EXPECT_TRUE(delivered_.back().success);
}

TEST_F(OwnRunsTest, refuses_a_run_that_needs_a_newer_version) {
  struct Stream : rpc::RunStream {
    void send(const model::Execution&) override {}
    void finish(const Result<void>& status) override { end = status; }
    bool is_open() const override { return !end; }
    std::optional<Result<void>> end;
  };
  rpc::RunRequest request;
  request.job.name = "backup";
  request.job.executor = "shell";
  request.job.executor_config = model::StringMap{{"command", "true"}};
  request.execution.node_name = "node1";
  request.execution.group = 1;
  request.execution.attempt = 1;
  request.launch.emplace().uid = 7;
  request.launch->required_version = state::kMaxClusterVersion + 1;
  const auto stream = std::make_shared<Stream>();
  runs_->order(request, stream);
  ASSERT_TRUE(stream->end && !*stream->end);
  EXPECT_EQ(stream->end->error().code, ErrorCode::Conflict);
  EXPECT_EQ(runs_->runs().active(), 0U);

  request.launch->required_version = state::kMaxClusterVersion;
  runs_->order(request, std::make_shared<Stream>());
  wait_for_deliveries(1);
  EXPECT_TRUE(delivered_.back().success);
}

TEST_F(OwnRunsTest, does_not_say_that_a_run_of_a_lost_journal_never_began) {
  const std::uint64_t journal = runs_->runs().journal_id();
  EXPECT_FALSE(runs_->stop({"node1", {7, 1, 1}, "by me", journal ^ 2}).value());
  EXPECT_TRUE(runs_->stop({"node1", {7, 1, 1}, "by me", journal}).value());
}

TEST_F(OwnRunsTest, proves_that_a_run_never_started_as_often_as_it_is_asked) {
  const std::uint64_t journal = runs_->runs().journal_id();
  EXPECT_FALSE(runs_->stop({"node1", {7, 1, 1}, "lost", journal ^ 2, true}).value());
  EXPECT_TRUE(runs_->stop({"node1", {7, 1, 1}, "lost", journal, true}).value());
  EXPECT_TRUE(runs_->stop({"node1", {7, 1, 1}, "lost", journal, true}).value());
  order(1);
  wait_for_deliveries(1);
  EXPECT_TRUE(delivered_.back().never_started);
}

TEST_F(OwnRunsTest, withdraws_only_a_run_that_no_executor_has_received) {
  order(1);
  EXPECT_TRUE(runs_->stop({"node1", {7, 1, 1}, "late", 0, true}).value());
  wait_for_deliveries(1);
  EXPECT_TRUE(delivered_.back().never_started);

  order(2);
  run_until(loop_, [this] { return runs_->runs().may_have_started({7, 2, 1}); });
  EXPECT_FALSE(runs_->stop({"node1", {7, 2, 1}, "late", 0, true}).value());
  wait_for_deliveries(2);
  EXPECT_TRUE(delivered_.back().success);
  EXPECT_FALSE(delivered_.back().never_started);
  EXPECT_FALSE(runs_->stop({"node1", {7, 2, 1}, "late", 0, true}).value());
}

TEST_F(OwnRunsTest, ends_a_started_run_that_it_does_not_know_as_lost) {
  const Instant started_at = Instant::from_unix(1'700'000'000);
  order(1, started_at);
  wait_for_deliveries(1);
  EXPECT_TRUE(delivered_.back().lost);
  EXPECT_EQ(delivered_.back().started_at, started_at);
  EXPECT_TRUE(delivered_.back().output.starts_with(kJournalReverted)) << delivered_.back().output;
}

TEST_F(OwnRunsTest, tells_a_new_leader_of_an_end_until_it_is_taken) {
  EXPECT_TRUE(runs_->stop({7, 1, 1}, "by me"));  // It never begins.
  is_led_ = false;                               // Whoever orders it is not yet in office.
  order(1);
  wait_for_deliveries(3);
  is_led_ = true;
  wait_for_deliveries(4);
  EXPECT_EQ(delivered_.back().output, node::kBarredText);

  order(2);  // Nothing of it is left to tell with the next one.
  run_until(loop_, [this] { return delivered_.back().group == 2; });
  EXPECT_EQ(delivered_.size(), 5U);
  EXPECT_TRUE(delivered_.back().success);
}

}  // namespace
}  // namespace dkron::node
