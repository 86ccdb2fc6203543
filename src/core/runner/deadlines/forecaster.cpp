#include "core/runner/deadlines/forecaster.h"

#include <algorithm>

#include "core/runner/node_waits.h"
#include "core/state/cluster/backlog.h"
#include "core/state/cluster/run_reports.h"
#include "core/state/reasons.h"
#include "core/state/runs/run_history.h"
#include "core/state/start/policy.h"
#include "core/state/typed_rows.h"
#include "core/state/views.h"
#include "domain/model/rows.h"

namespace dkron::runner {
namespace {

StepFacts stopped_step(std::string cause) {
  return {.phase = StepFacts::Phase::Stopped, .cause = std::move(cause)};
}

StepFacts stopped_by_need(const std::string& job, const std::string& which) {
  StepFacts facts = stopped_step("needs job " + job + ", which " + which);
  facts.needed_job = job;
  return facts;
}

StepFacts skipped_step(store::LedgerRow::Reason reason) {
  if (reason == store::LedgerRow::NONE) return stopped_step("did not succeed");
  StepFacts facts =
      stopped_step((state::may_have_run(reason) ? "has no known result (" : "did not run (") +
                   std::string(state::reason_name(reason)) + ")");
  facts.was_held = reason == store::LedgerRow::HELD;
  return facts;
}

StepFacts facts_of_ended_step(const store::PipelineStep& step) {
  const Instant end = model::get_time(step.finished_at());
  const state::StepPhase phase = state::phase_of(step);
  if (phase == state::StepPhase::Succeeded) return {StepFacts::Phase::Succeeded, end};
  if (phase == state::StepPhase::Replaced) return stopped_step("was replaced by a newer run");
  if (phase != state::StepPhase::Failed) return skipped_step(step.reason());
  const char* cause = step.never_started() ? "could not be started on any node" : "failed";
  if (step.is_lost()) cause = "was lost";
  if (step.outcome() == store::RunSummary::CANCELED) cause = "was canceled";
  return {StepFacts::Phase::Failed, end, cause};
}

}  // namespace

ForecastTime Forecaster::time() const {
  return {options_.now, options_.resume == ForecastOptions::Resume::No};
}

Result<const state::FoundJob*> Forecaster::find_job(std::uint64_t uid) {
  if (!jobs_.contains(uid)) {
    DK_ASSIGN(auto job, state::find_job_rows(reader_, uid));
    if (job) job->definition.clear_executor_config();  // It can be large.
    jobs_.emplace(uid, std::move(job));
  }
  const auto& job = jobs_.at(uid);
  return job ? &*job : nullptr;
}

// 0 if there is no such job.
Result<std::uint64_t> Forecaster::find_uid(const std::string& name) {
  if (const auto known = uids_.find(name); known != uids_.end()) return known->second;
  DK_ASSIGN(auto job, state::find_job_rows(reader_, name));
  const std::uint64_t uid = job ? job->state.uid() : 0;
  if (job) job->definition.clear_executor_config();
  jobs_.try_emplace(uid, std::move(job));
  return uids_[name] = uid;
}

// Without recursion, because a chain can have thousands of steps.
Result<const Forecaster::Roots*> Forecaster::roots_of(std::uint64_t uid) {
  std::set<std::uint64_t> entered;
  for (std::vector<std::uint64_t> stack{uid}; !stack.empty();) {
    const std::uint64_t current = stack.back();
    DK_ASSIGN(const auto* job, find_job(current));
    if (job == nullptr || roots_.contains(current)) {
      stack.pop_back();
      continue;
    }
    const bool is_first_visit = entered.insert(current).second;
    const std::vector<std::string> parents = model::parents_of(job->definition);
    Roots roots = parents.empty() ? Roots{current} : Roots();
    for (const std::string& name : parents) {
      DK_ASSIGN(const std::uint64_t parent, find_uid(name));
      if (is_first_visit) {
        stack.push_back(parent);
      } else if (const auto above = roots_.find(parent); above != roots_.end()) {
        roots.insert(above->second.begin(), above->second.end());
      }
    }
    if (!is_first_visit) roots_[current] = std::move(roots);
  }
  return &roots_[uid];
}

Result<const RootSchedule*> Forecaster::schedule_of(std::uint64_t root_uid) {
  if (!schedules_.contains(root_uid)) {
    DK_ASSIGN(const auto* root, find_job(root_uid));
    DK_ASSERT(root != nullptr);
    DK_ASSIGN(auto schedule, RootSchedule::read(reader_, *root, options_.server_zone));
    schedules_.emplace(root_uid, std::move(schedule));
  }
  return &schedules_.at(root_uid);
}

Result<const std::vector<store::OpenGroup>*> Forecaster::open_runs_of(const store::JobState& job) {
  if (job.open_groups() > 0 && !open_runs_.contains(job.uid())) {
    DK_ASSIGN(open_runs_[job.uid()],
              state::list_messages<store::OpenGroup>(reader_, store::keys::groups_of(job.uid())));
  }
  return &open_runs_[job.uid()];
}

Result<StepFacts> Forecaster::read_running(const store::JobState& job,
                                           const store::OpenGroup& run) {
  DK_ASSIGN(const auto durations, history_.read(reader_, job));
  StepFacts facts{.phase = StepFacts::Phase::Running,
                  .time = forecast_run(durations, run, time()),
                  .has_durations = durations.is_known()};
  for (const store::Target& target : run.targets()) {
    const Instant start =
        std::max(state::admission_time(run, target), model::get_time(target.started_at()));
    if (target.phase() == store::Target::WAITING) {
      facts.cause = "is waiting for a slot";
    } else if (target.phase() == store::Target::RETRY_PENDING || target.attempt() > 1) {
      facts.cause = "is being retried";
    } else if (durations.is_known() && now() - start > durations.attempts.back()) {
      facts.cause = "is taking longer than its recent runs";
    }
  }
  return facts;
}

// For a step that has no outcome. It is running if it has a run below `root_run`.
Result<StepFacts> Forecaster::read_pending(const state::PipelineGraph::Step& step,
                                           std::int64_t root_run) {
  DK_ASSIGN(const auto* job, find_job(step.uid()));
  if (job == nullptr) {  // It may have been created again.
    DK_ASSIGN(const auto again, state::find_job_rows(reader_, step.job()));
    if (!again) return stopped_step("was deleted");
    DK_ASSIGN(job, find_job(again->state.uid()));
  }
  DK_ASSIGN(const auto durations, history_.read(reader_, job->state));
  StepFacts facts{.typical = durations.typical,
                  .has_durations = durations.is_known(),
                  .job = state::facts_of(job->definition, job->state)};
  DK_ASSIGN(const auto* runs, open_runs_of(job->state));
  for (const store::OpenGroup& run : *runs) {
    if (state::root_of(run).group() == root_run) return read_running(job->state, run);
    if (facts.job.concurrency != state::Concurrency::Queue) continue;
    facts.time = std::max(facts.time, forecast_run(durations, run, time()));
    facts.cause = "is waiting for an earlier run";
  }
  if (job->state.is_queued()) facts.cause = "is waiting for an earlier run";
  return facts;
}

Result<StepFacts> Forecaster::read_step(const state::Pipeline& pipeline, state::StepId id) {
  const state::StepPhase phase = pipeline.phase(id);
  if (phase == state::StepPhase::Blocked) return StepFacts{StepFacts::Phase::Blocked};
  if (phase == state::StepPhase::NotNeeded) return StepFacts{StepFacts::Phase::NotNeeded};
  if (phase == state::StepPhase::LeftOut) return StepFacts{StepFacts::Phase::Succeeded};
  if (phase > state::StepPhase::Started) return pipeline.step(id).transform(facts_of_ended_step);
  return read_pending(pipeline.graph()[id], pipeline.run().root().group());
}

Result<std::vector<StepForecast>> Forecaster::forecast(const state::Pipeline& pipeline) {
  std::vector<StepFacts> facts(pipeline.graph().size());
  for (state::StepId id = 0; id < facts.size(); ++id) {
    DK_ASSIGN(facts[id], read_step(pipeline, id));
  }
  work_ += facts.size();
  const Instant launch = Instant::from_unix_nanos(pipeline.run().root().group());
  return forecast_steps(pipeline.graph(), facts, launch, time());
}

// A running scheduler gives the time its outcome soon, or has a reason to wait.
Result<StepFacts> Forecaster::judge_undecided(std::uint64_t uid, Instant scheduled_at,
                                              StepFacts pending) {
  using Resume = ForecastOptions::Resume;
  // A job that is disabled or held would not have run anyway, which the forecast then says.
  const state::StartRequest request{state::RunKind::Dependent, scheduled_at, now()};
  if (scheduled_at > now() ||
      state::may_start({.job = pending.job}, request).action == state::Verdict::Action::Skip)
    return pending;
  DK_ASSIGN(const auto pauses, state::read_scheduler(reader_));
  DK_ASSIGN(const auto* root, schedule_of(uid));
  const model::Job& job = root->job();
  if (options_.resume == Resume::No) {
    pending.cause = "has not been launched";
    if (job.node_wait() > Duration(0)) pending.cause = "is waiting for a node";
    if (!pauses.has_pause()) return pending;
    pending.cause = "is waiting for the scheduler to be resumed";
  }
  DK_ASSIGN(const bool awaits_reports, state::awaits_run_reports(reader_));
  if (awaits_reports || options_.resume == Resume::SkipsDue)
    return stopped_step("will not be launched for this time");
  const model::MissedRuns missed =
      missed_runs_with_wait(state::missed_runs_at(job, pauses.backlog(), now()), job.node_wait());
  // A plan counts all the times that it covers, so it is made only where it can launch this one.
  const Instant newer = scheduler::following(root->schedule(), scheduled_at);
  const bool is_newest = newer.is_zero() || newer > now();
  const bool is_launched =
      is_newest
          ? scheduler::plan({root->schedule(), missed, scheduled_at, now(), job.expires_at})
                .front()
                .is_launch
          : missed.policy == model::MissedPolicy::All && now() - scheduled_at <= missed.window;
  if (is_launched) return pending;
  return stopped_step(std::string("was due during ") +
                      (pauses.has_pause() ? "a pause" : "an outage") +
                      ", and its missed_runs will not make up for that");
}

Result<void> Forecaster::note_waits(const store::JobDefinition& job) {
  if (!waiting_roots_.insert(job.uid()).second) return {};
  for (const store::Need& need : job.needs()) {
    DK_ASSIGN(const auto names, state::with_ancestors(reader_, {need.job()}));
    work_ += names.size();
    for (const std::string& name : names) {
      DK_ASSIGN(const std::uint64_t above, find_uid(name));
      if (above != 0) waits_.emplace(above, job.uid());
    }
  }
  return {};
}

// Null if it cannot be forecast.
Result<const StepForecast*> Forecaster::forecast_need(const store::NeedStatus& need) {
  DK_ASSIGN(const std::uint64_t uid,
            find_uid(need.root().empty() ? need.need().job() : need.root()));
  DK_ASSIGN(const auto* root, find_job(uid));
  if (root == nullptr || !model::parents_of(root->definition).empty() ||
      need_depth_ == kNeedDepthLimit)
    return nullptr;
  ++need_depth_;
  const auto needed = forecast(root->state.uid(), model::get_time(need.time()));
  --need_depth_;
  DK_TRY(needed);
  const auto id = (*needed)->graph().find(need.need().job());
  if (!id) return nullptr;
  return &(*needed)->steps[*id];
}

// The job starts when the last of the jobs that it needs is expected to end.
Result<StepFacts> Forecaster::follow_needs(const store::JobDefinition& job, Instant scheduled_at,
                                           StepFacts pending, TimeForecast* result) {
  if (job.needs().empty() || pending.phase != StepFacts::Phase::Pending) return pending;
  DK_TRY(note_waits(job));
  if (!judges_.contains(job.uid())) {
    DK_ASSIGN(auto judge, state::WaitJudge::read(reader_, job, options_.server_zone));
    work_ += judge.times().size();
    judges_.emplace(job.uid(), std::move(judge));
  }
  state::WaitJudge& judge = judges_.at(job.uid());
  const store::WaitingTime* waiting = judge.find(scheduled_at);
  const Instant since =
      waiting != nullptr ? model::get_time(waiting->since()) : std::max(scheduled_at, now());
  for (int position = 0; position < job.needs_size(); ++position) {
    DK_ASSIGN(const store::NeedStatus need, judge.judge(scheduled_at, position));
    if (state::is_met(need)) continue;
    result->awaits_needs = true;
    const std::string& needed = need.need().job();
    if (need.state() == store::NeedStatus::NO_TIME)
      return stopped_by_need(needed, "has no scheduled time in the window");
    pending.cause = "is waiting for job " + needed;
    pending.needed_job = needed;
    // Which time it will need may only be known when its own time has come.
    if (scheduled_at > now() && need.state() == store::NeedStatus::UNKNOWN && !need.has_time())
      continue;
    const bool is_coming =
        need.state() == store::NeedStatus::PENDING || need.state() == store::NeedStatus::RUNNING;
    DK_ASSIGN(const auto* step, is_coming ? forecast_need(need) : nullptr);
    if (!is_coming || (step != nullptr && step->fate == StepForecast::Fate::Blocked))
      return stopped_by_need(needed, "has failed or will not run");
    if (step == nullptr || step->expected_end().is_zero()) continue;
    if (step->end - since > Duration(need.need().max_wait_ns()))
      return stopped_by_need(needed, "is not expected to end within max_wait");
    pending.time = std::max(pending.time, step->end);
  }
  return pending;
}

// For a time that has no pipeline run.
Result<StepFacts> Forecaster::read_root(Instant scheduled_at, TimeForecast* result) {
  const state::PipelineGraph::Step& step = result->graph()[state::kRootStep];
  DK_ASSIGN(const auto* root, find_job(step.uid()));
  DK_ASSIGN(const auto* runs, open_runs_of(root->state));
  for (const store::OpenGroup& run : *runs) {
    if (model::get_time(run.scheduled_at()) == scheduled_at) return read_running(root->state, run);
  }
  DK_ASSIGN(StepFacts pending, read_pending(step, 0));
  DK_ASSIGN(const auto row, state::find_outcome(reader_, step.uid(), scheduled_at));
  const bool is_passed = scheduled_at <= model::get_time(root->state.last_instant()) ||
                         scheduled_at < model::get_time(root->state.next());
  DK_ASSIGN(const auto* schedule, schedule_of(step.uid()));
  // A row of the ledger can span a lost time, and an edit can come too late to schedule it.
  result->is_lost_in_gap = row         ? model::get_time(row->first()) != scheduled_at &&
                                             model::get_time(row->last()) != scheduled_at &&
                                             schedule->is_lost_in_gap(scheduled_at)
                           : is_passed ? schedule->follows_gap(scheduled_at)
                                       : schedule->is_lost_in_gap(scheduled_at);
  if (result->is_lost_in_gap)
    return stopped_step("has no run, because the clocks skip its time for daylight saving");
  if (!row) {
    if (is_passed) return stopped_step("did not succeed");
    DK_ASSIGN(auto judged, judge_undecided(step.uid(), scheduled_at, std::move(pending)));
    return follow_needs(root->definition, scheduled_at, std::move(judged), result);
  }
  if (state::is_awaiting_needs(*row)) {
    return follow_needs(root->definition, scheduled_at, std::move(pending), result);
  }
  if (row->group() == 0) {
    return row->reason() == store::LedgerRow::QUEUED ? pending : skipped_step(row->reason());
  }
  result->root_run = row->group();
  // The pipeline run is no longer kept, so its steps are unknown.
  if (result->graph().size() > 1) return stopped_step("has a pipeline run that is no longer kept");
  return StepFacts{.phase = StepFacts::Phase::Failed, .cause = "failed"};
}

Result<const TimeForecast*> Forecaster::forecast(std::uint64_t root_uid, Instant scheduled_at) {
  const std::pair key(root_uid, scheduled_at);
  if (forecasts_.contains(key)) return &forecasts_.at(key);
  DK_ASSIGN(const auto* root, find_job(root_uid));
  DK_ASSERT(root != nullptr);
  TimeForecast result;
  DK_ASSIGN(auto run, root->state.dependent_jobs().empty()
                          ? std::optional<store::PipelineRun>()
                          : state::find_pipeline_at(reader_, root_uid, scheduled_at));
  if (run) {
    result.root_run = run->root().group();
    DK_ASSIGN(result.pipeline, state::Pipeline::read(reader_, std::move(*run)));
    DK_ASSIGN(result.steps, forecast(*result.pipeline));
    return &forecasts_.emplace(key, std::move(result)).first->second;
  }
  if (graphs_[root_uid] == nullptr) {
    DK_ASSIGN(graphs_[root_uid], state::read_current_graph(reader_, root->state.name()));
  }
  result.current_graph = graphs_[root_uid];
  // If the root runs without a pipeline run, as in a plain backfill, no step follows it.
  std::vector<StepFacts> facts(result.graph().size(), {StepFacts::Phase::Blocked});
  DK_ASSIGN(facts.front(), read_root(scheduled_at, &result));
  const bool will_start = facts.front().phase == StepFacts::Phase::Pending;
  for (state::StepId id = 1; will_start && id < facts.size(); ++id) {
    DK_ASSIGN(facts[id], read_pending(result.graph()[id], 0));
  }
  work_ += facts.size();
  result.steps = forecast_steps(result.graph(), facts, scheduled_at, time());
  return &forecasts_.emplace(key, std::move(result)).first->second;
}

}  // namespace dkron::runner
