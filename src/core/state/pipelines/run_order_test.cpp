// Steps that the lost servers have passed, and cleanups that a resume has outdated.
#include "core/state/reports/pipeline_fixture.h"

namespace dkron::state::testing_support {
namespace {

class RunOrder : public ReportedPipelines {
 protected:
  void add_step(const std::string& job, const std::string& parent, const std::string& condition) {
    store::JobDefinition step = job_named(job, parent);
    step.set_on_parent(condition);
    bench_.set_job(step);
  }
  // The survivor knows the first events, and a node knows a run of `job`.
  void recover_with(int events, const std::string& job) {
    run_events(0, events);
    cut();
    take_over("east");
    ASSERT_EQ(recall(job, 14), ErrorCode::Ok);
    bench_.resume(now_ = 30);
  }
  void end_run_of(const std::string& job, std::int64_t second = 14) {
    group_ = group_at(second);
    end_step(job);
  }
  // Offers a slot to the attempt of the run that began at this second.
  void admit(const std::string& job, std::int64_t second, std::uint32_t attempt) {
    store::EndWaitCommand command;
    command.set_uid(bench_.definition(job).uid());
    command.set_group(group_at(second));
    command.set_node("n1");
    command.set_attempt(attempt);
    command.set_job_revision(bench_.definition(job).revision());
    command.set_chosen_node("n1");
    command.set_journal(7);
    model::set_time(command.mutable_now(), at(kStart + now_));
    ASSERT_EQ(bench_.apply(Kind::EndWait, command).code, ErrorCode::Ok);
  }
  void resume_with(const std::string& job, bool has_consent = false) {
    store::ResumePipelineCommand command;
    *command.mutable_root() = pipeline().run().root();
    command.add_jobs(job);
    command.set_revision(pipeline().run().revision());
    command.mutable_request()->set_include_may_have_run(has_consent);
    submit(Kind::ResumePipeline, command);
  }
  store::PipelineStep step_of(const std::string& job) {
    return pipeline().step(pipeline().graph().find(job).value()).value();
  }
  bool is_open(const std::string& job) { return bench_.state(job).open_groups() > 0; }
};

TEST_F(RunOrder, a_step_is_not_launched_again_if_a_node_has_run_its_child) {
  recover_with(2, "c");
  start_step("b");
  EXPECT_FALSE(is_open("b"));
  end_run_of("c");
  EXPECT_THAT(owed_steps(), testing::ElementsAre("b may_have_run"));
  report_journal({step_in_journal("b")});
  EXPECT_THAT(owed_steps(), testing::IsEmpty());
}

TEST_F(RunOrder, a_user_can_resume_a_step_that_was_passed) {
  recover_with(2, "c");
  start_step("b");
  end_run_of("c");
  resume_with("b", true);
  start_step("b");
  EXPECT_TRUE(is_open("b"));
}

TEST_F(RunOrder, a_step_does_not_start_after_its_cleanup_has_run_on_the_old_servers) {
  add_step("cleanup", "c", "finally");
  recover_with(2, "cleanup");
  start_step("b");
  EXPECT_FALSE(is_open("b"));
  EXPECT_TRUE(may_have_run(step_of("b")));
  EXPECT_TRUE(is_unreported(step_of("b"))) << "complete reports can show that it has not run";
  EXPECT_TRUE(pipeline().is_uncertain(pipeline().graph().find("c").value()).value());
}

TEST_F(RunOrder, a_step_starts_if_its_child_can_have_followed_another_parent) {
  store::JobDefinition either = job_named("c");
  either.add_parents("a");
  either.add_parents("b");
  either.set_parents_needed("any");
  bench_.set_job(either);
  recover_with(2, "c");
  start_step("b");
  EXPECT_TRUE(is_open("b"));
}

TEST_F(RunOrder, the_late_recall_of_a_passed_step_does_not_repeat_the_next_one) {
  add_step("d", "c", "");
  recover_with(2, "d");
  start_step("b");
  ASSERT_EQ(recall("b", 11), ErrorCode::Ok);
  end_run_of("b", 11);
  if (!triggered().empty()) start_step("c");
  EXPECT_FALSE(is_open("c"));
  EXPECT_TRUE(pipeline().is_uncertain(pipeline().graph().find("c").value()).value());
}

TEST_F(RunOrder, a_passed_step_gets_no_slot) {
  store::JobDefinition placed = job_named("b", "a");
  placed.set_placement("sticky");
  bench_.set_job(placed);
  recover_with(3, "c");
  admit("b", 11, 1);
  EXPECT_FALSE(is_open("b"));
  EXPECT_TRUE(may_have_run(step_of("b")));
}

TEST_F(RunOrder, a_passed_root_is_not_retried) {
  job_.set_retries(1);
  bench_.set_job(job_);
  recover_with(1, "b");
  end(End::Lost);
  retry();
  admit("a", 10, 2);
  EXPECT_FALSE(is_open("a"));
  EXPECT_TRUE(may_have_run(step_of("a")));
}

TEST_F(RunOrder, the_loss_of_a_passed_step_starts_no_rollback_and_leaves_its_children_in_doubt) {
  add_step("rollback", "b", "failure");
  add_step("d", "b", "");
  recover_with(3, "c");
  lose_step("b", group_at(11));
  start_step("rollback");
  EXPECT_FALSE(is_open("rollback"));
  EXPECT_TRUE(pipeline().is_uncertain(pipeline().graph().find("d").value()).value());
}

TEST_F(RunOrder, every_handler_of_a_step_that_is_lost_in_a_recovery_starts) {
  add_step("alarm", "b", "failure");
  add_step("rollback", "b", "failure");
  run_events(0, 3);
  cut();
  take_over("east");
  bench_.resume(now_ = 30);
  lose_step("b", group_at(11));
  start_step("alarm");
  start_step("rollback");
  EXPECT_TRUE(is_open("rollback"));
}

TEST_F(RunOrder, a_resumed_step_gets_its_slot_although_its_handlers_have_gone_on) {
  store::JobDefinition placed = job_named("b", "a");
  placed.set_placement("sticky");
  bench_.set_job(placed);
  add_step("handler", "b", "failure");
  add_step("next", "handler", "");
  run_events(0, 3);
  admit("b", 11, 1);
  end_step("b", false);
  start_step("handler");
  resume_with("b");
  start_step("b");
  end_run_of("handler", 12);
  start_step("next");
  cut();
  take_over("east");
  bench_.resume(now_ = 30);
  admit("b", 13, 1);
  EXPECT_TRUE(is_open("b"));
}

TEST_F(RunOrder, a_reported_cleanup_does_not_count_for_a_step_resumed_since_the_recovery) {
  add_step("d", "c", "finally");
  run_events(0, 2);
  cut();
  take_over("east");
  model::KnownRun failure = step_in_journal("b");
  failure.success = false;
  report_journal({failure});
  resume_with("b", true);
  model::KnownRun cleanup = step_in_journal("d");
  cleanup.has_values = false;
  report_journal({cleanup});
  EXPECT_TRUE(is_untriggered(pipeline().phase(pipeline().graph().find("d").value())));
}

TEST_F(RunOrder, a_resumed_step_starts_although_its_failure_handler_has_run) {
  add_step("handler", "b", "always");
  run_events(0, 3);
  end_step("b", false);
  start_step("handler");
  end_step("handler");
  resume_with("b");
  cut();
  take_over("east");
  bench_.resume(now_ = 30);
  start_step("b");
  EXPECT_TRUE(is_open("b"));
}

TEST_F(RunOrder, the_late_success_of_a_cleanup_does_not_count_for_resumed_steps) {
  add_step("cleanup", "c", "finally");
  run_events(0, 5);
  end_step("c", false);
  start_step("cleanup");
  const std::int64_t cleanup = group_;
  lose_step("cleanup", cleanup);
  resume_with("c");
  start_step("c");
  end_step("c");
  group_ = cleanup;
  end_step("cleanup");
  EXPECT_THAT(owed_steps(), testing::ElementsAre("cleanup may_have_run"));
}

}  // namespace
}  // namespace dkron::state::testing_support
