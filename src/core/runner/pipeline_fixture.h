// A leader with a pipeline whose root is the job "a". Jobs have one letter as their name.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "core/runner/rules_fixture.h"
#include "core/state/pipelines/resume_plan.h"

namespace dkron::runner::testing_support {

class PipelineFixture : public RulesFixture {
 protected:
  using RulesFixture::RulesFixture;

  void step(const std::string& name, const std::string& parents, std::string fields = "") {
    for (const char parent : parents) fields += std::string(" parents: '") + parent + "'";
    save(name, fields, 0, "");
  }
  std::vector<store::OpenGroup> open_runs(const std::string& name) const {
    const std::string rows = store::keys::groups_of(bench_.state(name).uid());
    return state::list_messages<store::OpenGroup>(bench_.store.reader(), rows).value();
  }
  void report(const std::string& name, std::int64_t group, const std::string& result,
              int attempt = 1) {
    const std::string time = "<seconds: " + std::to_string(leader_.clock.wall().unix_seconds()) +
                             " nanos: " + std::to_string(group % 1'000'000'000) + "> ";
    apply<store::DoneCommand>(
        state::Kind::Done,
        "uid: " + std::to_string(bench_.state(name).uid()) + " group: " + std::to_string(group) +
            " node: 'n1' attempt: " + std::to_string(attempt) + " finished_at " + time + result);
  }
  // Ends the oldest run of each job, in turn.
  void end(const std::string& names, const std::string& result = "success: true") {
    for (const char letter : names) {
      const std::string name(1, letter);
      const auto runs = open_runs(name);
      ASSERT_FALSE(runs.empty()) << name << " is not running: " << started();
      report(name, runs.front().group(), result);
    }
  }
  void fail(const std::string& names) { end(names, ""); }

  // By age, from 0.
  state::Pipeline pipeline(std::size_t number = 0) const {
    const store::Reader& reader = bench_.store.reader();
    const auto runs = state::list_messages<store::PipelineRun>(reader, "y/p/").value();
    return state::Pipeline::read(reader, runs.at(number)).value();
  }
  std::string outcome(const std::string& name, std::size_t number = 0) const {
    const state::Pipeline run = pipeline(number);
    const auto row = run.step(run.graph().find(name).value()).value();
    return row.open_runs() > 0 ? "OPEN" : store::RunSummary::Outcome_Name(row.outcome());
  }
  std::string attention() const { return bench_.state("a").pipelines().failed_step(); }

  state::ResumePlan plan(const std::string& text = "", std::size_t number = 0) const {
    state::ResumeRequest request;
    EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString(text, &request));
    return state::plan_resume(bench_.store.reader(), pipeline(number).run(), leader_.clock.wall(),
                              request)
        .value();
  }
  void resume_run(const std::string& request = "", std::size_t number = 0) {
    std::string text = root_text(number) + " request <" + request +
                       "> revision: " + std::to_string(pipeline(number).run().revision());
    for (const std::string& job : plan(request, number).jobs) text += " jobs: '" + job + "'";
    apply<store::ResumePipelineCommand>(state::Kind::ResumePipeline, text);
  }
  ErrorCode replay_first(const std::string& name) {
    const auto rows = state::list_messages<store::Execution>(
        bench_.store.reader(), store::keys::executions_of(bench_.state(name).uid()));
    store::ManualRunCommand command;
    command.set_name(name);
    command.add_targets("n1");
    command.set_group(groups_.next());
    command.set_repeats(model::to_execution(rows->at(0), {}).id());
    const ErrorCode code = bench_.apply(state::Kind::ManualRun, command).code;
    settle();
    return code;
  }
  void cancel_run(std::size_t number = 0) {
    apply<store::CancelPipelineCommand>(state::Kind::CancelPipeline, root_text(number));
  }
  std::string root_text(std::size_t number) const {
    return "root <" + pipeline(number).run().root().ShortDebugString() + ">";
  }
};

}  // namespace dkron::runner::testing_support
