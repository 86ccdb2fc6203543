// A pipeline that is in progress at a recovery, for tests.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

#include "core/state/backfill/backfill_rows.h"
#include "core/state/owed/finish_plan.h"
#include "core/state/pipelines/pipeline.h"
#include "core/state/reports/report_fixture.h"

namespace dkron::state::testing_support {

// The pipeline is a, b, c. Each step passes on its own name as a value.
class ReportedPipelines : public ReportFixture {
 protected:
  ReportedPipelines() {
    job_.set_must_succeed("each");
    bench_.set_job(job_);
    bench_.set_job(job_named("b", "a"));
    bench_.set_job(job_named("c", "b"));
  }

  void add_rollback() {
    store::JobDefinition rollback = job_named("rollback", "a");
    rollback.set_on_parent("failure");
    bench_.set_job(rollback);
  }
  std::vector<std::string> triggered() {
    std::vector<std::string> jobs;
    const auto rows = list_messages<store::FollowUp>(reader(), "f/").value();
    for (const auto& row : rows)
      jobs.insert(jobs.end(), row.children().begin(), row.children().end());
    return jobs;
  }
  void start_step(const std::string& job) {
    const auto rows = list_messages<store::FollowUp>(reader(), "f/").value();
    const auto row = std::ranges::find_if(
        rows, [&job](const auto& one) { return std::ranges::count(one.children(), job) > 0; });
    ASSERT_NE(row, rows.end()) << job;
    store::DependentRunCommand command;
    command.set_parent_uid(row->uid());
    command.set_parent_group(row->group());
    command.set_name(job);
    command.set_group(group_ = group_at(++now_));
    command.add_targets("n1");
    command.add_journals(7);
    model::set_time(command.mutable_now(), at(kStart + now_));
    ASSERT_EQ(bench_.apply(Kind::DependentRun, command).code, ErrorCode::Ok);
  }
  void end_step(const std::string& job, bool is_success = true) {
    store::DoneCommand done = bench_.done_of(job, now_, is_success);
    done.set_group(group_);
    if (is_success && job != "c") (*done.mutable_values())[job] = job;
    ASSERT_EQ(bench_.apply(Kind::Done, done).code, ErrorCode::Ok);
  }
  void lose_step(const std::string& job, std::int64_t group) {
    store::DoneCommand lost = bench_.done_of(job, 16, false);
    lost.set_group(group);
    lost.set_lost(true);
    ASSERT_EQ(bench_.apply(Kind::Done, lost).code, ErrorCode::Ok);
  }
  model::KnownRun step_in_journal(const std::string& job) {
    model::KnownRun run = success_at(job[0] - 'a' + 10);
    run.key.uid = bench_.definition(job).uid();
    run.job = checksum64(job);
    run.has_values = job != "c";
    run.origin = {model::RunOrigin::Cause::Parent, 1, uid(), group_at(10)};
    if (job == "a") run.origin = {model::RunOrigin::Cause::Schedule, 1, 0, 0};
    return run;
  }
  // The events of one pipeline run are numbered from 0 to 5.
  void run_events(int first, int end) {
    for (int event = first; event < end; ++event) {
      const std::string job(1, static_cast<char>('a' + event / 2));
      if (event % 2 == 1) {
        end_step(job);
      } else {
        event == 0 ? launch(10) : start_step(job);
      }
    }
  }
  void report_all() {
    report("e1");
    report("e2");
  }
  std::vector<OwedEntry> owed() {
    return list_messages<OwedEntry>(reader(), owed_rows_of(uid())).value();
  }
  std::vector<std::string> owed_steps() {
    std::vector<std::string> lines;
    for (const OwedEntry& entry : owed())
      lines.push_back(entry.step() + " " + std::string(cause_name(entry)));
    return lines;
  }
  Pipeline pipeline() {
    return Pipeline::find(reader(), pipeline_root(uid(), group_at(10))).value().value();
  }
  void finish_owed(std::int64_t second) {
    store::ChangeOwedCommand request;
    request.set_uid(uid());
    request.add_ranges()->set_last(INT64_MAX - 1);
    request.set_include_may_have_run(true);
    submit(Kind::ChangeOwed, request);
    store::FinishOwedCommand finish;
    finish.set_uid(uid());
    finish.set_time(group_at(second));
    finish.set_group(group_at(100));
    finish.add_targets("n1");
    model::set_time(finish.mutable_now(), at(kStart + 100));
    ASSERT_EQ(bench_.apply(Kind::FinishOwed, finish).code, ErrorCode::Ok);
  }
  void mark_step(const std::string& job) {
    store::ResumePipelineCommand command;
    *command.mutable_root() = pipeline_root(uid(), owed().front().pipeline_run());
    command.set_revision(find_pipeline(reader(), command.root()).value()->revision());
    command.mutable_request()->set_marked_step(job);
    command.mutable_request()->set_doubts_blocked_steps(true);
    submit(Kind::ResumePipeline, command);
  }
  store::RecallRunCommand recall_of(const std::string& job, std::int64_t second) {
    store::RecallRunCommand command;
    command.set_uid(bench_.definition(job).uid());
    command.set_group(group_at(second));
    if (job == "a") model::set_time(command.mutable_scheduled_at(), at(kStart + second));
    if (job != "a") *command.mutable_root() = pipeline_root(uid(), group_at(10));
    command.add_attempts()->set_node("n1");
    command.mutable_attempts(0)->set_attempt(1);
    model::set_time(command.mutable_now(), later_);
    return command;
  }
  ErrorCode recall(const std::string& job, std::int64_t second) {
    return bench_.apply(Kind::RecallRun, recall_of(job, second)).code;
  }
  void mark_time() {
    store::MarkTimeCommand mark;
    mark.set_uid(uid());
    mark.set_time(group_at(10));
    mark.set_reason("it has run");
    mark.set_doubts_steps(true);
    submit(Kind::MarkTime, mark);
  }
  void start_backfill(const store::BackfillRequest& request) {
    store::StartBackfillCommand command;
    command.set_uid(uid());
    *command.mutable_request() = request;
    command.mutable_request()->set_parallel(1);
    model::set_time(command.mutable_now(), at(kStart + 12));
    *command.mutable_times() =
        encode_times({at(kStart - 40), at(kStart - 30), at(kStart - 20), at(kStart - 5)});
    ASSERT_EQ(bench_.apply(Kind::StartBackfill, command).code, ErrorCode::Ok);
  }
};

}  // namespace dkron::state::testing_support
