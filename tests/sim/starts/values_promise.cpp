#include "starts/values_promise.h"

#include <algorithm>

#include "core/state/typed_rows.h"

namespace dkron::sim {

void ValuesPromise::on_changes(const state::Changes& changes) {
  for (const state::Change& change : changes) {
    if (const auto* opened = std::get_if<state::AttemptOpened>(&change)) {
      if (opened->pipeline == nullptr) continue;
      add_run(opened->group, {opened->job, opened->origin.root_group, opened->origin.root_uid,
                              opened->pipeline->has_children});
    } else if (const auto* waiting = std::get_if<state::AttemptWaiting>(&change)) {
      const store::OpenGroup& run = *waiting->run;
      if (run.has_step())
        add_run(run.group(),
                {waiting->job, run.root().group(), run.root().uid(), run.step().has_children()});
    } else if (const auto* finished = std::get_if<state::AttemptFinished>(&change)) {
      on_finished(*finished);
    }
  }
}

void ValuesPromise::on_restore() {
  runs_.clear();
  pipelines_.clear();
}

// A run gets its values when it is launched, and keeps them while it waits and for its retries.
void ValuesPromise::add_run(std::int64_t group, StepRun run) {
  if (!seen_.insert(group).second) return;
  const std::string key = store::keys::group(run.job->uid, group);
  run.is_replay = !must(state::read_message<store::OpenGroup>(reader(), key)).repeats().empty();
  if (run.root == 0) {
    run.root = group;
    run.root_uid = run.job->uid;
    pipelines_.try_emplace(group);
  }
  const auto found = pipelines_.find(run.root);
  if (found == pipelines_.end()) return;
  auto& [runs, stored] = found->second;
  store::Root root;
  root.set_uid(run.root_uid);
  root.set_group(run.root);
  PipelineRows current = PipelineRows::read(reader(), root);
  const bool is_deleted = current.steps.empty();
  if (!is_deleted) stored = std::move(current);
  if (run.root != group) {
    run.is_replay |= !stored.run.inherited().empty();
    for (const auto& [name, distance] : stored.steps[run.job->name].ancestors) {
      run.ancestors.insert(name);
      if (is_deleted) continue;  // The earlier rows do not show what a resume has discarded since.
      const std::vector<std::int64_t>& groups = runs[name];
      // A resume discards the values of the steps that it is going to repeat.
      const bool is_resumed = stored.run.revision() > 0;
      if (groups.size() == 1 && (!is_resumed || stored.steps[name].row.group() == groups[0]))
        expect_values_of(runs_.at(groups[0]), is_resumed, &run.expected);
    }
  }
  runs[run.job->name].push_back(group);
  runs_.emplace(group, std::move(run));
}

void ValuesPromise::expect_values_of(const StepRun& parent, bool is_resumed,
                                     Expected* expected) const {
  if (!parent.is_finished || parent.is_uncertain || !parent.has_children) return;
  const auto has_failed = [](const auto& attempt) { return !attempt.second; };
  if (is_resumed && std::ranges::any_of(parent.last_attempts, has_failed)) return;
  for (const auto& [attempt, has_succeeded] : parent.last_attempts) {
    const auto process = parent.processes.find(attempt);
    if (process != parent.processes.end() && (has_succeeded || !process->second.prints_json))
      (*expected)[process->second.name].insert(process->second.value);
  }
}

void ValuesPromise::on_finished(const state::AttemptFinished& finished) {
  const model::Execution& execution = finished.execution;
  const auto found = runs_.find(execution.group);
  if (found == runs_.end()) return;
  StepRun& run = found->second;
  const AttemptId attempt{execution.node_name, execution.attempt};
  if (execution.lost || finished.was_told) {
    run.is_uncertain = true;
    run.retried.erase(attempt);
  } else if (finished.has_retry) {
    run.retried.insert(attempt);
  } else {
    run.last_attempts[attempt] = execution.success;
  }
  run.is_finished = finished.run_complete;
}

void ValuesPromise::on_process(const ProcessValues& process) {
  const auto found = runs_.find(process.run.group);
  if (found == runs_.end()) return;
  StepRun& run = found->second;
  const AttemptId attempt{process.node, process.run.attempt};
  run.processes[attempt] = process;
  origins_[process.value] = {process.run.group, attempt};
  if (run.is_replay) return;
  for (const auto& [name, value] : process.received) {
    if (name != kUserValueName) check_origin(run, name, value);
  }
  for (const auto& [name, values] : run.expected) {
    const auto received = process.received.find(name);
    if (received == process.received.end() || !values.contains(received->second))
      broken(*run.job, "run " + std::to_string(process.run.group) + " does not receive " + name +
                           "=" + *values.begin() + " from a step above it");
  }
}

void ValuesPromise::check_origin(const StepRun& run, const std::string& name,
                                 const std::string& value) const {
  const std::string what = "a run receives " + name + "=" + value;
  const auto origin = origins_.find(value);
  if (origin == origins_.end() || !runs_.contains(origin->second.group))
    broken(*run.job, what + ", which no step has written");
  const StepRun& source = runs_.at(origin->second.group);
  if (source.root != run.root) broken(*run.job, what + " from another pipeline run");
  if (!run.ancestors.contains(source.job->name))
    broken(*run.job, what + " from a job that is not above it");
  if (source.retried.contains(origin->second.attempt))
    broken(*run.job, what + " from an attempt that was retried");
  if (source.processes.at(origin->second.attempt).name != name)
    broken(*run.job, what + " under another name than it was written with");
}

}  // namespace dkron::sim
