// Runs that have no spool file, across restarts of the node.
#include <filesystem>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "roles/node/node_runs_fixture.h"

namespace dkron::node::testing_support {
namespace {

class ReturnedOutputTest : public NodeRunsTest {
 protected:
  // Records what the journal held when each run started.
  class Recorder final : public executor::Executor {
   public:
    explicit Recorder(ReturnedOutputTest* test) : test_(test) {}
    std::unique_ptr<executor::Run> start(executor::RunContext /*context*/,
                                         executor::Events events) override {
      struct Idle final : executor::Run {
        void cancel(std::string_view /*reason*/) override {}
      };
      test_->journal_at_start_ = read_file(test_->journal_path(), 1 << 24).value();
      test_->started_.push_back(std::move(events));
      test_->loop_->stop();
      return std::make_unique<Idle>();
    }

   private:
    ReturnedOutputTest* test_;
  };

  std::unique_ptr<Node> boot() {
    const executor::Descriptor descriptor{
        .name = "recorder",
        .make = [this] { return std::make_unique<Recorder>(this); },
        .capabilities = {.returns_output = true}};
    auto node = std::make_unique<Node>(runs_directory(), &descriptor);
    loop_ = &node->loop;
    node->runs->resume();
    return node;
  }
  void start(Node& node, std::uint64_t uid = 1) {
    RunOrder run = order(uid, "");
    run.executor = "recorder";
    const std::size_t before = started_.size();
    node.runs->start(run);
    node.wait([&] { return started_.size() > before; });
  }

  net::Loop* loop_ = nullptr;
  std::vector<executor::Events> started_;
  std::string journal_at_start_;
};

TEST_F(ReturnedOutputTest, the_result_survives_a_restart_without_a_file) {
  {
    const auto node = boot();
    node->acknowledges = false;
    start(*node);
    started_[0].finished({.error = "bad status", .trailer = {}, .output = "body"});
    EXPECT_EQ(*node->runs->find_returned_output(kFirst), "body");
  }
  EXPECT_TRUE(std::filesystem::is_empty(runs_directory() / "spool"));
  const auto node = boot();
  node->wait_for_results(1);
  EXPECT_EQ(node->finished[0].second.output, "bad status\nbody");
  EXPECT_EQ(node->finished[0].second.output_bytes, 4U);
}

TEST_F(ReturnedOutputTest, a_crash_at_the_moment_of_the_start_does_not_repeat_the_run) {
  start(*boot());
  ASSERT_TRUE(write_file_durably(journal_path(), journal_at_start_));
  const auto node = boot();
  node->wait_for_results(1);
  EXPECT_TRUE(node->finished[0].second.lost);
  EXPECT_EQ(started_.size(), 1U);
}

TEST_F(ReturnedOutputTest, a_crash_before_the_start_is_recorded_lets_the_run_start) {
  journal::Record record = of_this_boot(starting());
  record.mutable_starting()->set_executor("recorder");
  write_journal({record});
  const auto node = boot();
  start(*node);
  EXPECT_TRUE(node->finished.empty());
}

TEST_F(ReturnedOutputTest, a_crash_does_not_lose_the_runs_that_wait_for_the_executor) {
  constexpr std::size_t kInLane = NodeRuns::kQuickStartsAtOnce;
  {
    const auto node = boot();
    RunOrder run = order(0, "");
    run.executor = "recorder";
    while (++run.key.uid <= 2 * kInLane) node->runs->start(run);
    node->wait([this] { return !started_.empty(); });
  }
  EXPECT_LE(boot()->runs->unsettled(), kInLane);
}

TEST_F(ReturnedOutputTest, a_limited_number_of_results_wait_for_their_commit) {
  constexpr std::size_t kLimit = NodeRuns::kShortResultsInMemory;
  const auto node = boot();
  node->acknowledges = false;
  for (std::uint64_t uid = 1; uid <= kLimit + 1; ++uid) {
    start(*node, uid);
    started_.back().finished({.error = {}, .trailer = {}, .output = "body"});
  }
  node->settle();
  EXPECT_EQ(node->finished.size(), kLimit);
  node->runs->acknowledge(kFirst);
  node->wait_for_results(kLimit + 1);
}

TEST_F(ReturnedOutputTest, compaction_keeps_the_record_of_the_start) {
  {
    const auto node = boot();
    start(*node);
    const std::string long_error(executor::kOutputLimitBytes, 'x');
    std::uint64_t largest = 0;
    for (std::uint64_t uid = 2; journal_bytes() >= largest; ++uid) {
      ASSERT_LT(uid, 100U);
      largest = journal_bytes();
      start(*node, uid);
      started_.back().finished({.error = long_error, .trailer = {}, .output = ""});
      node->wait_for_results(uid - 1);
    }
  }
  const auto node = boot();
  node->wait_for_results(1);
  EXPECT_EQ(node->finished[0].first, kFirst);
  EXPECT_TRUE(node->finished[0].second.lost);
}

}  // namespace
}  // namespace dkron::node::testing_support
