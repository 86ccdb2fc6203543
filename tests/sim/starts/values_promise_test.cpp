#include "starts/values_promise.h"

#include <gtest/gtest.h>

#include "core/state/pipelines/pipeline_rows.h"
#include "storage/store/memory_store.h"

namespace dkron::sim {
namespace {

// A pipeline run in which `left` and `right` are the children of `root`.
class ReceivedValues : public testing::Test {
 protected:
  static constexpr std::int64_t kRootGroup = 100;

  void SetUp() override {
    store_pipeline(1);
    run("root", kRootGroup, 0, {});
    run("left", 101, 1, {{"root", "from root"}});
  }
  static store::Root root_with(std::uint64_t uid) {
    store::Root root;
    root.set_uid(uid);
    root.set_group(kRootGroup);
    return root;
  }
  void store_pipeline(std::uint64_t root_uid) {
    store::PipelineRun row;
    *row.mutable_root() = root_with(root_uid);
    row.set_graph_id(1);
    store::PipelineGraph graph;
    graph.add_steps()->set_job("root");
    for (const char* child : {"left", "right"}) {
      store::PipelineGraph::Step& step = *graph.add_steps();
      step.set_job(child);
      step.add_parents(0);
    }
    store_.batch().put(state::pipeline_key(row.root()), row.SerializeAsString());
    store_.batch().put(state::graph_key(root_uid, 1), graph.SerializeAsString());
    ASSERT_TRUE(store_.commit());
  }
  void delete_pipeline() {
    store_.batch().erase(state::pipeline_key(root_with(1)));
    ASSERT_TRUE(store_.commit());
  }
  // The process writes "from NAME" under its job's name. `root_uid` is 0 for the root itself.
  void run(const std::string& name, std::int64_t group, std::uint64_t root_uid,
           const model::Values& received) {
    auto job = std::make_shared<model::Job>();
    job->name = name;
    job->uid = static_cast<std::uint64_t>(group - kRootGroup) + 1;
    state::AttemptOpened attempt;
    attempt.job = job;
    attempt.group = group;
    attempt.origin.root_uid = root_uid;
    attempt.origin.root_group = root_uid == 0 ? 0 : kRootGroup;
    attempt.pipeline = std::make_shared<model::PipelineContext>();
    promise_.on_changes({attempt});
    promise_.on_process({"node", {job->uid, group, 1}, false, name, "from " + name, received});
  }
  void expect_only_values_from_above(std::uint64_t root_uid) {
    EXPECT_EXIT(run("right", 102, root_uid, {{"left", "from left"}}), testing::ExitedWithCode(1),
                "from a job that is not above it");
    run("right", 102, root_uid, {{"root", "from root"}});
  }

  store::MemoryStore store_;
  const Scene scene_{store_.reader()};
  ValuesPromise promise_{scene_};
};

TEST_F(ReceivedValues, are_judged_by_the_graph_if_the_same_entry_deletes_the_root) {
  delete_pipeline();
  expect_only_values_from_above(1);
}

TEST_F(ReceivedValues, are_judged_by_the_graph_if_a_restore_has_given_the_root_another_uid) {
  delete_pipeline();
  store_pipeline(9);
  expect_only_values_from_above(9);
}

}  // namespace
}  // namespace dkron::sim
