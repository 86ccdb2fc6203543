// Recording the attempts of a reported run. A result for an attempt that is open or lost takes the
// path of any other result. The others become executions, and outcomes of their steps.
#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "core/state/deadlines/rules.h"
#include "core/state/history/rules.h"
#include "core/state/needs/rules.h"
#include "core/state/owed/rules.h"
#include "core/state/pipelines/rules.h"
#include "core/state/reports/report_filter.h"
#include "core/state/reports/rules.h"
#include "core/state/runs/open_run.h"
#include "core/state/runs/rules.h"
#include "core/state/runs/run_outcome.h"
#include "core/state/views.h"
#include "domain/model/rows.h"

namespace dkron::state {
namespace {

using AttemptReport = store::ReportedRun::Attempt;

store::DoneCommand reported_result(const store::ReportedRun& run, const AttemptReport& attempt,
                                   const store::Time& now) {
  const store::Execution& row = attempt.row();
  store::DoneCommand done;
  done.set_uid(run.uid());
  done.set_group(run.group());
  done.set_node(row.node());
  done.set_attempt(row.attempt());
  *done.mutable_started_at() = row.started_at();
  *done.mutable_finished_at() = row.finished_at();
  done.set_success(row.success());
  done.set_output(attempt.output());
  done.set_output_bytes(row.output_bytes());
  done.set_output_truncated(row.output_truncated());
  if (row.has_exit_code()) done.set_exit_code(row.exit_code());
  done.set_timed_out(row.timed_out());
  done.set_http_status(row.http_status());
  done.set_canceled_by(row.canceled_by());
  done.set_never_started(row.never_started());
  if (row.success()) *done.mutable_values() = run.values();
  *done.mutable_now() = now;
  return done;
}

// Moves an open run on to the retries that the old servers had launched. With a start time, a node
// that does not know such an attempt reports it as lost, and does not start it.
Result<void> advance_to_reported(Txn& txn, const store::ReportedRun& run, const store::Time& now) {
  store::RecallRunCommand recall;
  recall.set_uid(run.uid());
  recall.set_group(run.group());
  recall.set_is_late(true);
  *recall.mutable_now() = now;
  for (const AttemptReport& reported : run.attempts()) {
    const store::Execution& row = reported.row();
    auto& attempt = *recall.add_attempts();
    attempt.set_node(row.node());
    attempt.set_journal(reported.journal());
    attempt.set_attempt(row.attempt());
    attempt.set_target_number(row.target_number());
    *attempt.mutable_started_at() = row.has_started_at() ? row.started_at() : now;
  }
  return apply_recall_run(txn, recall).transform([](const Outcome&) {});
}

// The old servers have ended the run, and have decided about its children.
Result<void> bar_children(Txn& txn, const store::OpenGroup& run, const store::Time& now) {
  DK_ASSIGN(const auto parent, txn.read<store::JobState>(store::keys::state(run.uid())));
  for (const std::string& name : parent.dependent_jobs()) {
    DK_ASSIGN(auto child, txn.find_job(name));
    if (!child) continue;
    DK_TRY(take_recalled_trigger(txn, root_of(run), model::get_time(now), &child->state));
    remember_recalled_trigger(txn, root_of(run), run.group(), now, &child->state);
    txn.put_state(child->definition, &child->state);
  }
  return {};
}

// Returns whether a lost attempt got its result. A node delivers those of open attempts itself.
Result<bool> deliver_reported(Txn& txn, const store::ReportRunsCommand& report,
                              const store::ReportedRun& run) {
  bool is_corrected = false;
  for (const AttemptReport& attempt : run.attempts()) {
    DK_ASSIGN(const auto job, txn.find<store::JobState>(store::keys::state(run.uid())));
    if (!job || !attempt.row().has_finished_at() || attempt.row().lost()) continue;
    DK_ASSIGN(const auto record, find_attempt_record(txn.batch(), *job, attempt.row()));
    if (record == AttemptRecord::Lost ||
        (record == AttemptRecord::Missing && report.is_fenced_server()))
      DK_TRY(apply_done(txn, reported_result(run, attempt, report.now())));
    is_corrected |= record == AttemptRecord::Lost;
  }
  return is_corrected;
}

// The root of its pipeline run, if any. A journal cannot show whether the job had children.
Result<std::optional<store::Root>> find_reported_root(Txn& txn, const store::ReportedRun& run,
                                                      bool is_fenced_server) {
  DK_ASSIGN(const ClusterVersion version, txn.cluster_version());
  if (version >= kSafeDefaultsVersion && !run.has_root() && run.lacks_values()) {
    // The lost execution of a manual run or a backfill names the pipeline run that it began.
    DK_ASSIGN(const auto attempts, read_attempts(txn.batch(), run.uid(), run.group()));
    if (!attempts.empty() && attempts.front().root_uid() != 0)
      return std::optional(root_of(attempts.front()));
  }
  if (version < kReportedStepsVersion || !run.has_root()) return std::nullopt;
  DK_ASSIGN(const auto root, txn.find<store::JobState>(store::keys::state(run.root().uid())));
  if (!root || (!is_fenced_server && root->dependent_jobs().empty())) return std::nullopt;
  return std::optional(run.root());
}

// Returns whether an execution from a journal has got its step.
Result<bool> complete_reported(Txn& txn, const store::ReportedRun& run) {
  bool is_completed = false;
  for (const AttemptReport& attempt : run.attempts()) {
    DK_ASSIGN(auto row, find_without_step(txn.batch(), run.uid(), attempt.row()));
    if (!row) continue;
    const store::Execution& full = attempt.row();
    if (full.has_step()) *row->mutable_step() = full.step();
    DK_ASSIGN(const ClusterVersion version, txn.cluster_version());
    if (version >= kSafeDefaultsVersion) {
      row->set_root_uid(full.root_uid());
      row->set_manual_work(full.manual_work());
      row->set_repeats(full.repeats());
      if (full.has_inputs()) *row->mutable_inputs() = full.inputs();
    }
    txn.put(store::keys::execution(run.uid(), run.group(), row->node(), row->attempt()), *row);
    is_completed = true;
  }
  return is_completed;
}

// Returns whether an attempt was new, and sets `summary` if the run was.
Result<bool> import_reported(Txn& txn, const store::ReportedRun& run,
                             const std::optional<store::Root>& root, const store::Time& now,
                             std::optional<store::RunSummary>* summary) {
  DK_ASSIGN(auto job, txn.find_job(run.uid()));
  DK_ASSIGN(const auto open, txn.batch().get(store::keys::group(run.uid(), run.group())));
  if (!job || open || (run.is_unfinished() && !(root && run.has_ended()))) return false;
  store::JobState& state = job->state;
  DK_ASSIGN(const bool was_known, has_run(txn.batch(), run.uid(), run.group()));
  std::optional<store::DoneCommand> last;
  for (const AttemptReport& attempt : run.attempts()) {
    DK_ASSIGN(const auto record, find_attempt_record(txn.batch(), state, attempt.row()));
    if (record != AttemptRecord::Missing || !attempt.row().has_finished_at()) continue;
    last = reported_result(run, attempt, now);
    store::Execution row = attempt.row();
    row.set_job_name(state.name());
    row.set_root_uid(root ? root->uid() : 0);
    DK_TRY(store_result(txn, *last, row, &state));
  }
  if (!last) return false;
  DK_ASSIGN(const auto attempts, read_attempts(txn.batch(), run.uid(), run.group()));
  const bool is_backfill = attempts.front().is_backfill();
  if (was_known) {
    DK_TRY(correct_indexed_run(txn, state, *last, attempts.back()));
  } else {
    *summary = summarize_attempts(run.uid(), state.name(), attempts);
  }
  if (!is_backfill && run.group() >= state.status_group()) {
    DK_ASSIGN(const ClusterVersion version, txn.cluster_version());
    set_job_status(version, job->definition, finished_run_of(attempts), &state);
    state.set_status_group(run.group());
    if (state.status() == "success") count_success(job->definition, &state);
  }
  DK_TRY(adopt_needed_results(txn, state, run.group()));
  DK_TRY(note_late_deadline_success(txn, state, *last, attempts.back()));
  DK_TRY(note_reported_run(txn, state, *last));
  DK_TRY(trim_executions(txn, *last, job->definition, &state, is_backfill));
  txn.put_state(job->definition, &state);
  return true;
}

// It names its pipeline run only if that has taken its result.
Result<void> index_reported(Txn& txn, const std::optional<store::Root>& root,
                            store::RunSummary summary) {
  if (root) {
    DK_ASSIGN(const auto step, txn.read<store::PipelineStep>(step_key(*root, summary.job())));
    if (step.group() == summary.time() && step.outcome() == summary.outcome())
      *summary.mutable_pipeline() = *root;
  }
  index_run(txn, std::move(summary));
  return {};
}

}  // namespace

Result<void> record_reported_run(Txn& txn, const store::ReportRunsCommand& report,
                                 const store::ReportedRun& run) {
  const auto is_of_run = [&run](const AttemptReport& attempt) {
    return attempt.row().group() == run.group() && !attempt.row().node().empty();
  };
  DK_ASSIGN(const auto name, txn.batch().get(store::keys::name_of(run.uid())));
  if (name != run.job() || !std::ranges::all_of(run.attempts(), is_of_run)) return {};
  DK_ASSIGN(const auto open,
            txn.find<store::OpenGroup>(store::keys::group(run.uid(), run.group())));
  if (open && report.is_fenced_server()) DK_TRY(advance_to_reported(txn, run, report.now()));
  // No child may start without the values of its parent.
  if (open && open->step().has_children() && run.lacks_values()) {
    if (!report.is_fenced_server()) return {};
    DK_TRY(bar_children(txn, *open, report.now()));
  }
  DK_ASSIGN(const auto root, find_reported_root(txn, run, report.is_fenced_server()));
  DK_ASSIGN(const bool is_corrected, deliver_reported(txn, report, run));
  std::optional<store::RunSummary> summary;
  DK_ASSIGN(const bool is_imported, import_reported(txn, run, root, report.now(), &summary));
  // The end of a run that was open here has advanced its pipeline run as usual, if it had one.
  DK_ASSIGN(const auto still_open, txn.batch().get(store::keys::group(run.uid(), run.group())));
  if (root && (!open || (open->lacks_root() && !still_open))) {
    DK_ASSIGN(const bool is_completed, complete_reported(txn, run));
    ReportedStep step{*root, run.uid(), run.group(), run.values(), model::get_time(report.now())};
    DK_ASSIGN(const bool are_values_known, has_values(txn.batch(), run));
    DK_ASSIGN(const bool are_values_new, brings_values(txn.batch(), run));
    if (!are_values_known) step.values.reset();
    if (is_corrected || is_imported || is_completed || are_values_new)
      DK_TRY(record_reported_step(txn, step));
  } else if (!root && !open && !run.attempts().empty() &&
             run.attempts(0).row().manual_work() != 0) {
    DK_ASSIGN(const bool is_completed, complete_reported(txn, run));
    DK_ASSIGN(const auto job, txn.read<store::JobState>(store::keys::state(run.uid())));
    if (is_completed)
      DK_TRY(note_reported_run(txn, job, reported_result(run, run.attempts(0), report.now())));
  }
  return summary ? index_reported(txn, root, std::move(*summary)) : Result<void>();
}

}  // namespace dkron::state
