// Copies a job's history from a snapshot to the current job of that name, which has another uid.
//
// Only JobChanged is published, so nothing is notified and no retry or dependent job starts.
#include <map>
#include <set>
#include <utility>

#include "backfill.pb.h"
#include "core/state/backup/partial_restore.h"
#include "core/state/deadlines/rules.h"
#include "core/state/definitions/job_versions.h"
#include "core/state/index/rules.h"
#include "core/state/jobs/rules.h"
#include "core/state/needs/rules.h"
#include "core/state/pipelines/rules.h"
#include "core/state/reports/rules.h"
#include "core/state/runs/ledger_notes.h"
#include "core/state/runs/rules.h"
#include "core/state/runs/run_outcome.h"
#include "core/state/subject_builder.h"
#include "reports.pb.h"

namespace dkron::state {
namespace {

class HistoryCopier {
 public:
  // Each is the rest of a key after the uid, and its value.
  using Rows = std::vector<std::pair<std::string, std::string>>;

  HistoryCopier(Txn& txn, const store::Reader& snapshot, std::uint64_t from, std::uint64_t to)
      : txn_(txn), snapshot_(snapshot), from_(from), to_(to) {}

  Result<Rows> read(const RowKind& kind) const {
    const std::string start = owned_rows(kind, from_);
    Rows rows;
    DK_TRY(snapshot_.scan(start, store::keys::end_of(start), [&](auto key, auto value) {
      rows.emplace_back(key.substr(start.size()), value);
      return true;
    }));
    return rows;
  }

  Result<void> write(const RowKind& kind, const Rows& rows) {
    for (const auto& [rest, value] : rows) {
      DK_ASSIGN(const std::string row, with_current_uids(kind.prefix, value));
      std::string key = owned_rows(kind, to_) + rest;
      if (kind.prefix == "y/g/") {
        DK_ASSIGN(const std::uint64_t id, reserve_graph_id(txn_.batch()));
        graph_ids_[store::keys::read_u64(rest)] = id;
        key = graph_key(to_, id);
      }
      txn_.batch().put(key, row);
    }
    return {};
  }

 private:
  // 0 if the cluster has no such job.
  Result<std::uint64_t> find_uid(const std::string& name) const {
    DK_ASSIGN(const auto job, txn_.read<store::JobDefinition>(store::keys::definition(name)));
    return job.uid();
  }

  template <class Message>
  static std::string with_uid(Message message, std::uint64_t uid) {
    message.set_uid(uid);
    return to_row_bytes(message);
  }

  Result<std::string> with_current_uids(std::string_view kind, const std::string& value) const {
    if (kind == "h/") return with_uid(parse_as<store::JobDefinition>(value), to_);
    if (kind == "b/") return with_uid(parse_as<store::Backfill>(value), to_);
    if (kind == "y/u/") return with_uid(parse_as<store::UncertainTimes>(value), to_);
    if (kind == "y/g/") {
      auto graph = parse_as<store::PipelineGraph>(value);
      for (store::PipelineGraph::Step& step : *graph.mutable_steps()) {
        DK_ASSIGN(const std::uint64_t uid, find_uid(step.job()));
        step.set_uid(uid);
      }
      return to_row_bytes(graph);
    }
    if (kind == "y/p/") {
      auto run = parse_as<store::PipelineRun>(value);
      run.mutable_root()->set_uid(to_);
      run.set_graph_id(graph_ids_.contains(run.graph_id()) ? graph_ids_.at(run.graph_id()) : 0);
      return to_row_bytes(run);
    }
    if (kind == "y/s/") {
      auto step = parse_as<store::PipelineStep>(value);
      DK_ASSIGN(const std::uint64_t uid, find_uid(step.job()));
      return with_uid(std::move(step), uid);
    }
    if (kind != "x/") return value;
    auto execution = parse_as<store::Execution>(value);
    if (execution.root_uid() == 0) return value;
    DK_ASSIGN(const auto root, snapshot_.get(store::keys::name_of(execution.root_uid())));
    DK_ASSIGN(const std::uint64_t uid, find_uid(root.value_or("")));
    execution.set_root_uid(uid);
    return to_row_bytes(execution);
  }

  Txn& txn_;
  const store::Reader& snapshot_;
  const std::uint64_t from_;
  const std::uint64_t to_;
  std::map<std::uint64_t, std::uint64_t> graph_ids_;  // Graphs are copied before their runs.
};

// The job has its own state and name rows, and no run of the snapshot still waits for a parent.
// Its deadlines start with the restore.
bool is_history_kind(const RowKind& kind) {
  return kind.owner != Owner::None && kind.prefix != "s/" && kind.prefix != "u/" &&
         kind.prefix != "p/" && kind.prefix != kDeadlineRows && kind.prefix != kDeadlineSuccessRows;
}

// Saving the job has decided its identity, its next time and when it must next succeed.
store::JobState with_archived_results(store::JobState saved, store::JobState archived) {
  archived.set_uid(saved.uid());
  archived.mutable_dependent_jobs()->Swap(saved.mutable_dependent_jobs());
  archived.mutable_needed_by()->Swap(saved.mutable_needed_by());
  archived.set_allocated_next(saved.release_next());
  archived.set_allocated_success_deadline(saved.release_success_deadline());
  archived.clear_is_success_overdue();
  archived.clear_deadline_status();
  return archived;
}

// No report says what happened to the job between its copy and now.
Result<void> note_copied_history(Txn& txn, std::uint64_t uid, Instant now) {
  DK_ASSIGN(const ClusterVersion version, txn.cluster_version());
  if (version < kReportedStepsVersion) return {};
  DK_ASSIGN(auto notes, read_ledger_notes(txn.batch(), uid));
  model::set_time(notes.mutable_copied_at(), now);
  txn.put(note_key(kLedgerNotesRows, uid), notes);
  return {};
}

// The cluster has kept the root of a step, and may have repaired its pipeline run since the copy.
Result<void> forget_repaired_runs(Txn& txn, const store::JobDefinition& step,
                                  store::JobState* state) {
  DK_ASSIGN(const ClusterVersion version, txn.cluster_version());
  if (version < kReportedStepsVersion || model::parents_of(step).empty()) return {};
  DK_ASSIGN(const auto attempts, read_attempts(txn.batch(), state->uid(), state->status_group()));
  const std::int64_t last_run = attempts.empty() ? 0 : attempts.back().root_group();
  DK_ASSIGN(const auto above, with_ancestors(txn.batch(), model::parents_of(step)));
  for (const std::string& name : above) {
    DK_ASSIGN(const auto root, txn.find_job(name));
    for (const std::int64_t id : {state->blocked_run(), last_run}) {
      DK_ASSIGN(const auto run,
                find_pipeline(txn.batch(), pipeline_root(root ? root->state.uid() : 0, id)));
      if (!run || run->graph_id() == 0 || !has_succeeded(*run)) continue;
      if (id == state->blocked_run()) state->clear_blocked_by();
      if (id == last_run && state->status() != "success")
        state->set_settled_run(state->status_group());
    }
  }
  return {};
}

}  // namespace

Result<void> adopt_history(Txn& txn, const store::Reader& snapshot, const std::string& name) {
  DK_ASSIGN(const auto archived, find_job_rows(snapshot, name));
  DK_ASSIGN(const auto job, txn.find_job(name));
  DK_ASSERT(archived && job && job->state.open_groups() == 0);
  store::JobState state = with_archived_results(job->state, archived->state);
  // The history may show that the next time has already run, before it was moved.
  if (state.has_next()) DK_TRY(set_next_time(txn, &state, job->state.next()));
  HistoryCopier copier(txn, snapshot, archived->state.uid(), state.uid());
  for (const RowKind* kind : row_kinds()) {
    if (!is_history_kind(*kind)) continue;
    DK_ASSIGN(const auto rows, copier.read(*kind));
    DK_TRY(copier.write(*kind, rows));
    if (kind->prefix == "x/") state.set_execution_count(static_cast<std::uint32_t>(rows.size()));
    if (kind->prefix == "l/") state.set_ledger_rows(static_cast<std::uint32_t>(rows.size()));
  }
  const Instant now = model::get_time(job->definition.changed_at());
  DK_TRY(note_copied_history(txn, state.uid(), now));
  DK_TRY(forget_repaired_runs(txn, job->definition, &state));
  DK_TRY(arm_deadlines(txn, job->definition, job->definition, now, &state));
  txn.put_state(job->definition, &state);
  DK_TRY(adopt_needed_results(txn, state));
  store::JobDefinition version = archived->definition;  // The one that its latest runs had.
  version.set_uid(state.uid());
  DK_TRY(keep_version(version, &txn.batch()));
  DK_ASSIGN(const auto runs,
            list_messages<store::PipelineRun>(txn.batch(), pipelines_of(state.uid())));
  for (const store::PipelineRun& run : runs) {
    if (run.is_active()) DK_TRY(end_copied_pipeline(txn, run.root(), now));
  }
  return {};
}

// A run of which the cluster has any record is left as it is, because that record is newer.
Result<void> add_missing_executions(Txn& txn, const store::Reader& snapshot,
                                    const std::string& name, const store::Time& now) {
  DK_ASSIGN(const auto archived, find_job_rows(snapshot, name));
  DK_ASSIGN(auto job, txn.find_job(name));
  DK_ASSERT(archived && job);
  store::JobState& state = job->state;
  std::set<std::uint64_t> known;
  for (const std::string& rows :
       {store::keys::executions_of(state.uid()), store::keys::groups_of(state.uid())}) {
    DK_TRY(txn.batch().scan(rows, store::keys::end_of(rows), [&known](auto key, auto) {
      known.insert(store::keys::read_u64(key.substr(kUidKeyBytes)));
      return true;
    }));
  }
  // The job's retention has already passed the runs before this one.
  const std::uint64_t oldest = store::keys::read_u64(
      store::keys::executions_from(state.uid(), state.oldest_group()).substr(kUidKeyBytes));
  const auto is_unwanted = [&](const auto& row) {
    const std::uint64_t group = store::keys::read_u64(row.first);
    return known.contains(group) || group < oldest;
  };
  HistoryCopier copier(txn, snapshot, archived->state.uid(), state.uid());
  for (const RowKind* kind : {find_row_kind("x/"), find_row_kind("o/")}) {
    DK_ASSIGN(auto rows, copier.read(*kind));
    std::erase_if(rows, is_unwanted);
    DK_TRY(copier.write(*kind, rows));
    if (kind->prefix == "x/")
      state.set_execution_count(state.execution_count() + static_cast<std::uint32_t>(rows.size()));
  }
  store::DoneCommand newest;
  *newest.mutable_now() = now;
  DK_TRY(trim_executions(txn, newest, job->definition, &state, false));
  txn.put_state(job->definition, &state);
  return {};
}

}  // namespace dkron::state
