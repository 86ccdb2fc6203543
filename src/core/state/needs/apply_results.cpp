// Recording the results of needed jobs (results.h).
#include <algorithm>
#include <string>
#include <utility>

#include "core/state/needs/results.h"
#include "core/state/needs/rules.h"
#include "core/state/pipelines/pipeline_rows.h"
#include "core/state/runs/manual_work.h"
#include "core/state/runs/run_history.h"
#include "core/state/runs/run_outcome.h"
#include "domain/model/rows.h"

namespace dkron::state {
namespace {

using store::NeedStatus;

// For each job. These limits are part of the replicated semantics.
constexpr std::uint32_t kNeededResultsLimit = 10'000;
constexpr std::uint32_t kManualSuccessesLimit = 100;

store::NeededResult needed_result(std::int64_t group, NeedStatus::State state) {
  store::NeededResult result;
  result.set_group(group);
  result.set_state(state);
  return result;
}

Result<void> keep_first_rows(Txn& txn, const std::string& rows, std::uint32_t count) {
  const std::string end = store::keys::end_of(rows);
  std::string cut;
  DK_TRY(txn.batch().scan(rows, end, [&](std::string_view key, std::string_view) {
    if (count-- == 0) cut = key;
    return cut.empty();
  }));
  if (!cut.empty()) txn.batch().erase_range(cut, end);
  return {};
}

// It never replaces the result of a later run. After a recovery, nodes report one run in parts.
Result<void> put_needed_result(Txn& txn, std::uint64_t uid, Instant time,
                               store::NeededResult result) {
  const std::string key = need_row_key(kNeededResultRows, uid, time);
  DK_ASSIGN(const auto earlier, txn.find<store::NeededResult>(key));
  const bool is_update =
      earlier && earlier->group() == result.group() && result.state() != NeedStatus::UNKNOWN;
  if (is_update) result.set_targets(std::max(result.targets(), earlier->targets()));
  if (!earlier || earlier->group() < result.group() || is_update) txn.put(key, result);
  if (earlier) return {};
  DK_ASSIGN(auto rows, txn.read<store::NeededResults>(need_rows_of(kNeededJobRows, uid)));
  rows.set_count(rows.count() + 1);
  if (rows.count() > kNeededResultsLimit + kNeededResultsLimit / 4) {
    DK_TRY(keep_first_rows(txn, need_rows_of(kNeededResultRows, uid), kNeededResultsLimit));
    rows.set_count(kNeededResultsLimit);
  }
  txn.put(need_rows_of(kNeededJobRows, uid), rows);
  return {};
}

// `root` is the manual run, or that of the job's pipeline.
Result<void> put_manual_success(Txn& txn, std::uint64_t uid, const store::Root& root,
                                const store::RunInputs& own_inputs) {
  DK_ASSIGN(const bool counts, had_default_inputs(txn, root, own_inputs));
  if (!counts) return {};
  txn.put(need_row_key(kManualSuccessRows, uid, Instant::from_unix_nanos(root.group())),
          needed_result(root.group(), NeedStatus::SUCCEEDED));
  return keep_first_rows(txn, need_rows_of(kManualSuccessRows, uid), kManualSuccessesLimit);
}

// Only if it is the run that gave the job its status.
Result<void> adopt_manual_success(Txn& txn, const store::JobState& state) {
  DK_ASSIGN(const auto attempts, read_attempts(txn.batch(), state.uid(), state.status_group()));
  if (state.status() != "success" || attempts.empty() || attempts[0].has_scheduled_at() ||
      attempts[0].step().has_scheduled_at() || attempts[0].root_group() != 0)
    return {};
  store::Root run;
  run.set_uid(state.uid());
  run.set_group(state.status_group());
  return put_manual_success(txn, state.uid(), run, attempts[0].inputs());
}

// A step that runs several times has the worst of their outcomes.
Result<NeedStatus::State> state_of_ended_run(Txn& txn, const EndedRun& ended) {
  const store::OpenGroup& run = ended.run;
  if (is_unstarted(run)) return NeedStatus::NOT_RUN;
  if (is_step(run)) {
    DK_ASSIGN(const auto step,
              txn.find<store::PipelineStep>(step_key(root_of(run), ended.state.name())));
    if (step) return need_state_of(*step);
  }
  const NeedStatus::State state = need_state_of(outcome_of(run));
  if (state != NeedStatus::FAILED) return state;
  DK_ASSIGN(const auto attempts, read_attempts(txn.batch(), run.uid(), run.group()));
  const auto ended_lost = [](const store::Execution& row) {
    return row.lost() && !row.has_retry();
  };
  return std::ranges::any_of(attempts, ended_lost) ? NeedStatus::LOST : state;
}

}  // namespace

Result<bool> had_default_inputs(Txn& txn, const store::Root& root,
                                const store::RunInputs& own_inputs) {
  DK_ASSIGN(const auto pipeline, find_pipeline(txn.batch(), root));
  DK_ASSIGN(const auto started, txn.find_job(root.uid()));
  return started && !(pipeline && pipeline->lacks_inputs()) &&
         are_default_inputs(pipeline ? pipeline->inputs() : own_inputs, started->definition);
}

Result<void> record_needed_run(Txn& txn, const EndedRun& ended) {
  const store::OpenGroup& run = ended.run;
  if (ended.state.needed_by().empty() || run.is_reopened()) return {};
  DK_ASSIGN(const auto state, state_of_ended_run(txn, ended));
  if (const Instant time = time_served_by(run); !time.is_zero()) {
    store::NeededResult result = needed_result(run.group(), state);
    result.set_targets(static_cast<std::uint32_t>(
        run.targets_size() - std::ranges::count_if(run.targets(), is_retired)));
    return put_needed_result(txn, run.uid(), time, std::move(result));
  }
  if (state != NeedStatus::SUCCEEDED || run.lacks_inputs()) return {};
  return put_manual_success(txn, run.uid(), root_of(run), run.inputs());
}

Result<void> correct_needed_run(Txn& txn, const store::JobState& state, const store::DoneCommand&,
                                const store::Execution& row) {
  if (state.needed_by().empty()) return {};
  Instant time =
      model::get_time(row.has_scheduled_at() ? row.scheduled_at() : row.step().scheduled_at());
  if (time.is_zero() && row.root_uid() != 0) {
    DK_ASSIGN(const auto pipeline, txn.read<store::PipelineRun>(pipeline_key(root_of(row))));
    time = model::get_time(pipeline.scheduled_at());
  }
  if (time.is_zero()) return {};
  const std::string key = need_row_key(kNeededResultRows, state.uid(), time);
  DK_ASSIGN(auto result, txn.find<store::NeededResult>(key));
  // A restore ends runs without recording them here.
  if (!result || result->group() != row.group())
    return adopt_needed_results(txn, state, row.group());
  DK_ASSIGN(const auto run, read_finished_run(txn.batch(), state.uid(), row.group()));
  if (static_cast<std::uint32_t>(run.targets_size()) < result->targets()) return {};
  result->set_state(need_state_of(outcome_of(run)));
  txn.put(key, *result);
  return {};
}

Result<void> record_needed_mark(Txn& txn, std::uint64_t uid, const store::Root& root, Instant time,
                                Instant now) {
  DK_ASSIGN(auto job, txn.find_job(uid));
  if (!job || job->state.needed_by().empty()) return {};
  txn.put_state(job->definition, &job->state);  // The leader then checks the waiting times.
  if (time.is_zero()) return put_manual_success(txn, uid, root, {});
  DK_ASSIGN(const auto earlier,
            txn.read<store::NeededResult>(need_row_key(kNeededResultRows, uid, time)));
  const std::int64_t order =
      std::max(now.unix_nanos(), std::min(earlier.group(), INT64_MAX - 1) + 1);
  return put_needed_result(txn, uid, time, needed_result(order, NeedStatus::SUCCEEDED));
}

Result<void> adopt_needed_results(Txn& txn, const store::JobState& state,
                                  std::int64_t first_group) {
  if (state.needed_by().empty()) return {};
  const std::string key = need_rows_of(kNeededJobRows, state.uid());
  DK_ASSIGN(const auto rows, txn.read<store::NeededResults>(key));
  txn.put(key, rows);
  DK_ASSIGN(const auto runs, list_runs(txn.batch(), state.uid(), first_group));
  for (const RunRecord& run : runs) {
    const Instant time = std::max(run.scheduled_at, run.repeated_time);
    if (time.is_zero() || run.is_in_progress()) continue;
    // The oldest run may have lost the executions of some nodes.
    auto result =
        run.group > state.oldest_group() ? need_state_of(run.outcome) : NeedStatus::UNKNOWN;
    if (run.group == state.status_group()) result = need_state_of(state.status());
    DK_TRY(put_needed_result(txn, state.uid(), time, needed_result(run.group, result)));
  }
  // A run that a node has reported may have had inputs that are not known.
  return first_group == 0 ? adopt_manual_success(txn, state) : Result<void>();
}

void erase_needed_results(Txn& txn, std::uint64_t uid) {
  for (const std::string_view kind : {kNeededResultRows, kManualSuccessRows, kNeededJobRows}) {
    const std::string rows = need_rows_of(kind, uid);
    txn.batch().erase_range(rows, store::keys::end_of(rows));
  }
}

}  // namespace dkron::state
