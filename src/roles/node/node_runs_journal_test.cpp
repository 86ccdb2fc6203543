// What becomes of runs while the journal cannot be written, and when it is rewritten.
#include <signal.h>

#include <optional>

#include "roles/node/node_runs_fixture.h"

namespace dkron::node {
namespace {

using dkron::testing_support::content_of;
using testing_support::FileSizeLimit;
using testing_support::kFirst;
using testing_support::Node;
using testing_support::NodeRunsTest;

// ---- A journal that cannot be written

TEST_F(NodeRunsTest, a_launch_waits_until_the_journal_can_be_written) {
  Node node(runs_directory());
  node.runs->resume();
  const Path mark = directory_.path() / "mark";
  std::optional<FileSizeLimit> limit(journal_bytes());
  node.runs->start(order(1, "echo >> " + mark.string()));
  node.wait_for_stalls(1);
  EXPECT_EQ(node.runs->waiting(), 1U);
  EXPECT_TRUE(node.finished.empty());
  EXPECT_FALSE(std::filesystem::exists(mark));
  limit.reset();
  node.wait_for_results(1);
  EXPECT_TRUE(node.finished[0].second.success) << node.finished[0].second.output;
  EXPECT_EQ(content_of(mark), "\n");
  EXPECT_EQ(node.stalls, (std::vector<bool>{true, false}));
  EXPECT_EQ(node.runs->waiting(), 0U);
}

TEST_F(NodeRunsTest, a_launch_that_waits_for_the_journal_can_be_canceled) {
  Node node(runs_directory());
  node.runs->resume();
  std::optional<FileSizeLimit> limit(journal_bytes());
  node.runs->start(order(1, "true"));
  node.wait_for_stalls(1);
  EXPECT_EQ(node.runs->cancel(kFirst, "expired"), NodeRuns::Canceled::NeverBegins);
  node.wait_for_results(1);
  EXPECT_EQ(node.finished[0].second.output, "canceled: expired\n");
  EXPECT_EQ(node.runs->waiting(), 0U);
  limit.reset();
  node.wait_for_stalls(2);
  node.runs->start(order(1, "true"));  // Over, and not started when the journal was written.
  node.runs->start(order(2, "true"));
  node.wait_for_results(2);
  EXPECT_EQ(node.finished[1].first.uid, 2U);
}

TEST_F(NodeRunsTest, the_end_of_a_run_is_recorded_when_the_journal_can_be_written_again) {
  {
    Node node(runs_directory());
    node.runs->resume();
    node.acknowledges = false;
    const pid_t pid = start_endless(node, 1);
    std::optional<FileSizeLimit> limit(journal_bytes());
    EXPECT_EQ(::kill(pid, SIGKILL), 0);
    node.wait_for_results(1);  // Nothing keeps the result itself back.
    node.wait_for_stalls(1);
    limit.reset();
    node.wait_for_stalls(2);
  }
  Node node(runs_directory());
  node.runs->resume();
  node.wait_for_results(1);
  EXPECT_FALSE(node.finished[0].second.lost);
  EXPECT_EQ(node.finished[0].second.output, "signal: killed\noutput\n");
}

// ---- The journal is rewritten

TEST_F(NodeRunsTest, the_journal_is_rewritten_without_what_is_over_and_nothing_is_forgotten) {
  constexpr std::size_t kRecordBytes = Journal::kRecordLimitBytes / 2;
  constexpr std::size_t kCount = Journal::kCompactBytes / kRecordBytes + 1;
  pid_t pid = 0;
  std::uint64_t id = 0;
  {
    Node node(runs_directory());
    id = node.runs->journal_id();
    node.runs->resume();
    pid = start_endless(node, 1'000);
    node.acknowledges = false;
    node.runs->start(order(1'001, "echo kept"));
    node.wait_for_results(1);
    node.acknowledges = true;
    for (std::uint64_t uid = 1; uid <= kCount; ++uid) {
      RunOrder large = order(uid, "true");
      large.executor = "";  // No process takes so long a name.
      large.job_name = std::string(kRecordBytes, 'x');
      node.runs->start(large);
      node.wait_for_results(uid + 1);
    }
  }
  EXPECT_LT(journal_bytes(), Journal::kCompactBytes / 2);

  Node node(runs_directory());
  EXPECT_EQ(node.runs->journal_id(), id);
  node.runs->resume();
  node.wait_for_results(1);
  EXPECT_EQ(node.finished[0].first.uid, 1'001U);
  EXPECT_EQ(node.finished[0].second.output, "kept\n");
  ASSERT_EQ(node.runs->running().size(), 1U);
  const std::string count = "echo x >> " + (directory_.path() / "count").string();
  for (std::uint64_t uid = 1; uid <= kCount; ++uid) node.runs->start(order(uid, count));
  EXPECT_EQ(node.runs->waiting(), 0U);  // Ended, each of them.
  EXPECT_EQ(::kill(pid, SIGKILL), 0);
  node.wait_for_results(2);
  EXPECT_EQ(node.finished[1].first.uid, 1'000U);
}

TEST_F(NodeRunsTest, a_rewrite_behind_a_launch_that_waits_keeps_the_launch) {
  constexpr std::size_t kRecordBytes = Journal::kRecordLimitBytes / 2;
  constexpr std::size_t kCount = Journal::kCompactBytes / kRecordBytes + 1;
  const std::string count = "echo x >> " + (directory_.path() / "count").string();
  {
    Node node(runs_directory());
    node.runs->resume();
    node.acknowledges = false;
    for (std::uint64_t uid = 1; uid <= kCount; ++uid) {
      RunOrder large = order(uid, "true");
      large.executor = "";
      large.job_name = std::string(kRecordBytes, 'x');
      node.runs->start(large);
    }
    node.wait_for_results(kCount);
    std::optional<FileSizeLimit> limit(1'000);
    node.runs->start(order(1'000, count));
    node.wait_for_stalls(1);
    for (std::uint64_t uid = 1; uid <= kCount; ++uid) node.runs->acknowledge({uid, 5, 1});
    limit.reset();
    node.wait_for_results(kCount + 1);
    EXPECT_TRUE(node.finished.back().second.success);
  }
  EXPECT_LT(journal_bytes(), kCount * kRecordBytes);  // The first to be acknowledged is gone.
  Node node(runs_directory());
  node.runs->resume();
  node.wait_for_results(1);
  EXPECT_EQ(node.finished[0].first.uid, 1'000U);
  EXPECT_FALSE(node.finished[0].second.lost);
  EXPECT_EQ(content_of(directory_.path() / "count"), "x\n");
}

TEST_F(NodeRunsTest, remembers_the_origin_and_the_cancellation_of_a_run_across_a_restart) {
  RunOrder run = order(1, "true");
  run.origin = {model::RunOrigin::Cause::Parent, 2, 3, 4};
  {
    Node node(runs_directory());
    node.runs->resume();
    node.runs->start(run);
    node.runs->cancel(run.key, "by a user");
    node.wait_for_results(1);
  }
  Node node(runs_directory());
  const model::KnownRun known = node.runs->list_known({}).at(0);
  EXPECT_EQ(known.origin, run.origin);
  EXPECT_FALSE(known.started_at.is_zero());
  node.runs->tell_end(run.key, "job");
  EXPECT_NE(node.finished.at(0).second.canceled_by, "");
}

}  // namespace
}  // namespace dkron::node
