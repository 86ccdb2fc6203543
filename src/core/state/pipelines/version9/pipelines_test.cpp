#include <map>

#include "core/state/invariants.h"
#include "core/state/pipelines/pipeline.h"
#include "core/state/pipelines/pipeline_rows.h"
#include "core/state/test_support.h"
#include "core/state/typed_rows.h"

namespace dkron::state {
namespace {

// root -> left, right -> join -> last, and `alarm` after a failure of `right`.
class Pipelines : public testing::Test {
 protected:
  void SetUp() override {
    bench.raise_version(9);
    root.set_uid(add("root", {}));
    add("left", {"root"});
    add("right", {"root"});
    add("join", {"left", "right"});
    add("last", {"join"});
    add("alarm", {"right"}, "failure");
    launch();
  }
  void TearDown() override {
    EXPECT_EQ(check_invariants(bench.store.reader()).value(), std::vector<std::string>());
  }

  std::uint64_t add(const std::string& name, const std::vector<std::string>& parents,
                    const std::string& on_parent = "", const std::string& needed = "") {
    store::JobDefinition job = testing_support::job_named(name);
    job.mutable_parents()->Assign(parents.begin(), parents.end());
    job.set_on_parent(on_parent);
    job.set_parents_needed(needed);
    return bench.set_job(job);
  }

  void launch() {
    root.set_group(groups["root"] = ++clock);
    bench.launch("root", clock);
  }

  void start_triggered(const std::string& without_node = "") {
    const auto triggers = list_messages<store::FollowUp>(bench.store.reader(), "f/").value();
    for (const store::FollowUp& trigger : triggers) {
      for (const std::string& name : trigger.children()) {
        store::DependentRunCommand command;
        command.set_name(name);
        command.set_parent_uid(trigger.uid());
        command.set_parent_group(trigger.group());
        command.set_group(groups[name] = ++clock);
        command.mutable_now()->set_seconds(testing_support::kStart + clock);
        if (name != without_node) command.add_targets("n1");
        EXPECT_EQ(bench.apply(Kind::DependentRun, command).code, ErrorCode::Ok);
      }
    }
  }

  void end(const std::string& name, bool success) {
    bench.finish(name, groups.at(name), success);
    start_triggered();
  }

  std::string outcome(const std::string& name) const {
    const auto step =
        bench.row<store::PipelineStep>(step_key(root, name)).value_or(store::PipelineStep());
    if (step.open_runs() > 0) return "RUNNING";
    return store::RunSummary::Outcome_Name(step.outcome()) +
           (step.blocked_by().empty() ? "" : " " + step.blocked_by());
  }

  ErrorCode resume(const std::string& from) {
    store::ResumePipelineCommand command;
    *command.mutable_root() = root;
    command.add_jobs(from);
    command.mutable_now()->set_seconds(testing_support::kStart + ++clock);
    const ErrorCode code = bench.apply(Kind::ResumePipeline, command).code;
    start_triggered();
    return code;
  }

  testing_support::Bench bench;
  store::Root root;
  std::map<std::string, std::int64_t> groups;
  std::int64_t clock = 0;
};

TEST_F(Pipelines, a_failure_blocks_everything_below_the_join_until_a_resume) {
  end("root", true);
  end("right", false);
  EXPECT_EQ(outcome("last"), "BLOCKED right");
  EXPECT_EQ(bench.state("last").blocked_by(), "right");
  end("left", true);
  end("alarm", false);
  ASSERT_EQ(bench.ledger("last").size(), 1U);
  EXPECT_EQ(bench.ledger("last")[0].count(), 1U);

  EXPECT_EQ(resume("left"), ErrorCode::Conflict);
  EXPECT_EQ(resume("right"), ErrorCode::Ok);
  EXPECT_EQ(resume("right"), ErrorCode::Conflict);
  EXPECT_EQ(outcome("last"), "WAITING");
  EXPECT_EQ(bench.state("last").blocked_by(), "");
  end("right", true);
  EXPECT_EQ(outcome("alarm"), "NOT_NEEDED");
  EXPECT_EQ(outcome("join"), "RUNNING");
  EXPECT_EQ(outcome("left"), "SUCCESS");
}

TEST_F(Pipelines, a_resumed_root_keeps_its_scheduled_time) {
  end("root", false);
  EXPECT_EQ(resume("root"), ErrorCode::Ok);
  EXPECT_EQ(bench.changes_of<AttemptOpened>().at(0).scheduled_at,
            testing_support::at(testing_support::kStart + 1));
  end("root", true);
  EXPECT_EQ(outcome("left"), "RUNNING");
  EXPECT_EQ(bench.count("y/p/"), 1U);
}

TEST_F(Pipelines, a_job_that_needs_any_parent_is_blocked_only_by_all) {
  add("either", {"left", "right"}, "", "any");
  end("root", true);
  end("right", false);
  EXPECT_EQ(outcome("either"), "WAITING");
  end("left", false);
  EXPECT_EQ(outcome("either"), "BLOCKED left");
}

TEST_F(Pipelines, an_upgrade_does_not_give_a_started_step_the_rule_of_a_later_edit) {
  add("either", {"left", "right"}, "", "any");
  end("root", true);
  end("left", true);
  store::JobDefinition edited = bench.definition("either");
  edited.set_parents_needed("all");
  edited.mutable_changed_at()->set_seconds(testing_support::kStart + clock);
  bench.set_job(edited);
  bench.raise_version(kMaxClusterVersion);
  const Pipeline pipeline = Pipeline::find(bench.store.reader(), root).value().value();
  EXPECT_TRUE(pipeline.graph()[pipeline.graph().find("either").value()].needs_any());
  EXPECT_FALSE(pipeline.graph()[pipeline.graph().find("join").value()].needs_any());
}

TEST_F(Pipelines, an_upgrade_gives_a_step_the_rules_that_it_had_with_its_recorded_parents) {
  add("either", {"left", "right"}, "", "any");
  end("root", true);
  end("left", true);
  end("right", true);
  store::JobDefinition edited = bench.definition("either");
  edited.clear_parents();
  edited.clear_parents_needed();
  edited.set_parent_job("left");
  edited.set_on_parent("failure");
  bench.set_job(edited);
  bench.raise_version(kMaxClusterVersion);
  const Pipeline pipeline = Pipeline::find(bench.store.reader(), root).value().value();
  const PipelineGraph::Step& step = pipeline.graph()[pipeline.graph().find("either").value()];
  EXPECT_EQ(step.parents_size(), 2);
  EXPECT_TRUE(step.needs_any());
  EXPECT_EQ(step.condition(), store::PipelineGraph::SUCCESS);
}

TEST_F(Pipelines, an_upgrade_during_a_resume_does_not_make_an_edited_join_repeat) {
  add("both", {"left", "right"}, "always");
  end("root", true);
  end("left", false);
  end("right", true);
  end("both", true);
  store::JobDefinition edited = bench.definition("both");
  edited.mutable_changed_at()->set_seconds(testing_support::kStart + clock);
  bench.set_job(edited);
  ASSERT_EQ(resume("left"), ErrorCode::Ok);
  bench.raise_version(kMaxClusterVersion);
  const Pipeline pipeline = Pipeline::find(bench.store.reader(), root).value().value();
  EXPECT_FALSE(pipeline.graph()[pipeline.graph().find("both").value()].needs_any());
}

TEST_F(Pipelines, a_step_without_a_node_fails_within_its_pipeline_run) {
  bench.finish("root", 1, true);
  start_triggered("right");
  EXPECT_EQ(outcome("right"), "FAILED");
  EXPECT_EQ(outcome("alarm"), "RUNNING");
  EXPECT_EQ(outcome("join"), "BLOCKED right");
}

TEST_F(Pipelines, a_late_success_is_kept_with_its_values) {
  end("root", true);
  end("right", true);
  store::DoneCommand done = bench.done_of("left", groups["left"], false);
  done.set_lost(true);
  bench.apply(Kind::Done, done);
  done = bench.done_of("left", groups["left"], true);
  (*done.mutable_values())["rows"] = "7";
  bench.apply(Kind::Done, done);
  EXPECT_EQ(resume("join"), ErrorCode::Ok);
  EXPECT_EQ(bench.changes_of<AttemptOpened>().at(0).pipeline->values,
            (model::Values{{"rows", "7"}}));
}

TEST_F(Pipelines, a_parent_that_is_added_during_the_run_does_not_hide_the_join) {
  end("root", true);
  add("new", {"root"});
  add("join", {"left", "new"});
  end("left", true);
  end("right", true);
  EXPECT_EQ(outcome("last"), "BLOCKED new");
  EXPECT_EQ(resume("new"), ErrorCode::Ok);
}

TEST_F(Pipelines, after_an_upgrade_a_trigger_yields_to_the_condition_of_the_graph) {
  end("root", true);
  bench.finish("right", groups["right"], false);
  add("alarm", {"right"}, "success");
  bench.raise_version(kMaxClusterVersion);
  start_triggered();
  EXPECT_EQ(outcome("alarm"), "BLOCKED right");
}

TEST_F(Pipelines, after_an_upgrade_a_triggered_step_waits_for_its_resumed_parent) {
  add("alarm", {"right"}, "always");
  end("root", true);
  bench.finish("right", groups["right"], false);
  store::ResumePipelineCommand command;
  *command.mutable_root() = root;
  command.add_jobs("right");
  ASSERT_EQ(bench.apply(Kind::ResumePipeline, command).code, ErrorCode::Ok);
  bench.raise_version(kMaxClusterVersion);
  start_triggered();
  EXPECT_EQ(outcome("alarm"), "WAITING");
  end("right", true);
  EXPECT_EQ(outcome("alarm"), "RUNNING");
}

TEST_F(Pipelines, a_second_run_of_a_step_does_not_hide_the_failure_of_the_first) {
  add("either", {"left", "right"}, "", "any");
  for (const char* name : {"root", "left"}) end(name, true);
  end("either", false);
  for (const char* name : {"right", "either"}) end(name, true);
  EXPECT_EQ(outcome("either"), "FAILED");
}

TEST_F(Pipelines, the_limit_of_values_applies_to_all_nodes_together) {
  root.set_group(++clock);
  bench.launch("root", clock, {"n1", "n2"});
  for (const char* node : {"n1", "n2"}) {
    store::DoneCommand done = bench.done_of("root", clock, true, node);
    (*done.mutable_values())[node] = std::string(3'000, 'x');
    bench.apply(Kind::Done, done);
  }
  EXPECT_EQ(outcome("root"), "PARTIALLY_FAILED");
}

TEST_F(Pipelines, only_finished_runs_are_trimmed) {
  const store::Root unfinished = root;
  for (int count = 0; count < 150; ++count) {
    launch();
    end("root", false);
  }
  EXPECT_EQ(bench.count(pipeline_key(unfinished)), 1U);
  EXPECT_LE(bench.count("y/p/"), 117U);
  EXPECT_EQ(bench.count("y/s/"), 6 * (bench.count("y/p/") - 1) + 1);
}

}  // namespace
}  // namespace dkron::state
