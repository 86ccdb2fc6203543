#include "roles/api/runs/explain_child.h"

#include <algorithm>
#include <optional>
#include <vector>

#include "core/state/runs/run_history.h"
#include "core/state/views.h"
#include "domain/model/rows.h"
#include "lib/base/try.h"
#include "roles/api/history/pipeline_view.h"
#include "roles/api/pools/wait_causes.h"
#include "roles/api/runs/explain_entry.h"
#include "roles/api/runs/explain_root.h"

namespace dkron::api {
namespace {

using state::RunRecord;

// How far up a chain of single parents the cause is looked for.
constexpr int kAncestorsLimit = 16;

struct ParentRun {
  std::string clause;  // Completes "Runs after ...".
  std::optional<RunRecord> run{};
  std::string child{};  // The job that `run` was to trigger.
};

// Users ask about the time at which the first job of a chain was due, not when a child started.
Instant chain_start(const RunRecord& run) {
  if (!run.scheduled_at.is_zero()) return run.scheduled_at;
  return Instant::from_unix_nanos(run.root_group).floor_seconds();
}

std::string result_clause(const RunRecord& run, const WaitingRuns& waiting) {
  const char* result = run.outcome == store::RunSummary::SUCCESS    ? "succeeded"
                       : run.outcome == store::RunSummary::CANCELED ? "was canceled"
                       : !run.is_in_progress()                      ? "failed"
                       : waiting.contains(run.group)                ? "is waiting to start"
                                                                    : "is still in progress";
  return std::string("whose last run ") + result + " (run " + std::to_string(run.group) + " at " +
         format_rfc3339(Instant::from_unix_nanos(run.group).floor_seconds()) + ")";
}

Result<ParentRun> find_parent_run(const store::Reader& reader, const auth::Principal& caller,
                                  const std::string& child, const std::string& name, Instant at,
                                  int depth) {
  if (!auth::may(caller, auth::Capability::Read, name))
    return ParentRun{"a job that you may not read"};
  ParentRun found{name + ", which has no recorded run up to that time", {}, child};
  DK_ASSIGN(const auto job, state::find_job(reader, name));
  if (!job) return found;
  DK_ASSIGN(const auto runs, state::list_runs(reader, job->uid));
  for (const RunRecord& run : runs) {
    if (chain_start(run) <= at) found.run = run;
  }
  DK_ASSIGN(const auto waiting, find_waiting_runs(reader, job->uid));
  if (found.run) found.clause = name + ", " + result_clause(*found.run, waiting);

  const std::vector<std::string> parents = job->all_parents();
  if (parents.size() != 1 || depth == kAncestorsLimit) return found;
  DK_ASSIGN(auto above, find_parent_run(reader, caller, name, parents.front(), at, depth + 1));
  if (!above.run || (found.run && found.run->root_group >= above.run->root_group)) return found;
  // The chain stopped before it reached this parent.
  return ParentRun{name + ", which runs after " + above.clause, above.run, above.child};
}

Result<bool> has_succeeded_too_late(const store::Reader& reader, const ParentRun& parent) {
  DK_ASSIGN(const auto child, state::find_job(reader, parent.child));
  if (!parent.run || !child) return false;
  DK_ASSIGN(const auto ledger, state::list_ledger(reader, child->uid, 0, UINT64_MAX));
  return std::ranges::any_of(ledger.rows, [&parent](const store::LedgerRow& row) {
    return row.reason() == store::LedgerRow::PARENT_LOST && row.blocked_by() == parent.run->group;
  });
}

Instant explained_time(const store::PipelineRun& run) {
  return run.has_scheduled_at() ? model::get_time(run.scheduled_at())
                                : Instant::from_unix_nanos(run.root().group()).floor_seconds();
}

// Empty if the job is not a step of that run.
Result<std::string> explain_step(const store::Reader& reader, const auth::Principal& caller,
                                 const std::string& job, const store::PipelineRun& run) {
  DK_ASSIGN(const auto view, PipelineView::read(reader, caller, run));
  const store::PipelineStep* step = view.find(job);
  if (step == nullptr) return std::string();
  DK_ASSIGN(const auto cause, view.cause_of(*step));
  DK_ASSIGN(const bool is_running, view.is_still_running(*step));
  const std::string verb = step->group() != 0
                               ? "was launched as run " + std::to_string(step->group()) + ": "
                           : step->outcome() == store::RunSummary::WAITING ? "is "
                                                                           : "was ";
  return "In pipeline run " + std::to_string(run.root().group()) + " of " +
         view.name_of(run.job()) + " (" + format_rfc3339(explained_time(run)) + "), it " + verb +
         view.describe(*step) + (cause.empty() ? "." : " (" + cause + ").") +
         (is_running ? " Its node has returned, and is still running it." : "");
}

Result<std::string> explain_by_parents(const store::Reader& reader, const auth::Principal& caller,
                                       const model::Job& job, Instant at) {
  std::string text;
  std::string skipped;
  std::int64_t root_group = 0;
  for (const std::string& name : job.all_parents()) {
    DK_ASSIGN(const auto parent, find_parent_run(reader, caller, job.name, name, at, 0));
    DK_ASSIGN(const bool is_too_late, has_succeeded_too_late(reader, parent));
    if (is_too_late) skipped = parent.child == job.name ? "It" : "Job " + parent.child;
    text += (text.empty() ? "Runs after " : ", and after ") + parent.clause;
    if (parent.run) root_group = std::max(root_group, parent.run->root_group);
  }
  text += ".";
  DK_ASSIGN(const auto runs, state::list_runs(reader, job.uid));
  const auto own = std::ranges::find(runs, root_group, &RunRecord::root_group);
  if (own != runs.end() && own->has_node)
    text += " It was then launched as run " + std::to_string(own->group) + ".";
  else if (!skipped.empty())
    text += " " + skipped + " did not run because " + explain_reason(store::LedgerRow::PARENT_LOST);
  return text;
}

}  // namespace

Result<ChildExplanation> explain_child(const store::Reader& reader, const auth::Principal& caller,
                                       const model::Job& job, Instant at, Instant now) {
  DK_ASSIGN(auto roots, find_unstarted_roots(reader, caller, job, at, now));
  DK_ASSIGN(const auto runs, list_pipeline_runs(reader, job.name));
  const store::PipelineRun* latest = nullptr;
  for (const store::PipelineRun& run : runs) {
    const Instant time = explained_time(run);
    const auto made_up = std::erase_if(roots, [&](const UnstartedRoot& root) {
      return run.has_scheduled_at() && root.job == run.job() && root.time == time;
    });
    if (time > at || (run.is_backfill() && time != at && made_up == 0)) continue;
    if (latest == nullptr || time > explained_time(*latest)) latest = &run;
  }
  ChildExplanation found;
  if (latest != nullptr) found.pipeline_at = explained_time(*latest);
  for (const UnstartedRoot& root : roots)
    found.pipeline_at = std::max(found.pipeline_at, root.time);
  if (latest != nullptr && explained_time(*latest) == found.pipeline_at) {
    DK_ASSIGN(found.text, explain_step(reader, caller, job.name, *latest));
  }
  for (const UnstartedRoot& root : roots) {
    if (root.time != found.pipeline_at) continue;
    found.text.append(found.text.empty() ? "" : " ").append(root.text);
    found.has_unstarted_root = true;
  }
  if (found.text.empty()) {
    DK_ASSIGN(found.text, explain_by_parents(reader, caller, job, at));
  }
  return found;
}

Result<std::string> explain_resumed_step(const store::Reader& reader, const auth::Principal& caller,
                                         const std::string& job, const store::LedgerRow& row) {
  DK_ASSIGN(const auto runs, list_pipeline_runs(reader, job));
  const auto run = std::ranges::find_if(runs, [&row](const store::PipelineRun& one) {
    if (row.reason() == store::LedgerRow::BLOCKED) return one.root().group() == row.blocked_by();
    return !one.is_backfill() && explained_time(one) <= model::get_time(row.last());
  });
  if (run == runs.end() || run->resumes() == 0) return std::string();
  DK_ASSIGN(const auto text, explain_step(reader, caller, job, *run));
  return text.empty() ? text : " The pipeline run has been resumed. " + text;
}

}  // namespace dkron::api
