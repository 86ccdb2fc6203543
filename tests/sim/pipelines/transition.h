// Transition: what one accepted command did to one pipeline run, as the promises see it.
//
// The promises are written from docs/concepts.md and docs/pipelines.md. They read rows, but neither
// the progress bytes nor any code that decides about steps, whose mistakes they would then share.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/state/commands.h"
#include "core/state/definitions/job_rows.h"
#include "history.h"
#include "history.pb.h"

namespace dkron::sim {

using PipelineId = std::pair<std::uint64_t, std::int64_t>;  // The root's job and group.
using StepKey = std::pair<PipelineId, std::string>;

struct StepRows {
  store::PipelineGraph::Step node;
  store::PipelineStep row{};
  std::vector<std::string> parents{};
  std::map<std::string, int> ancestors{};  // With their distances.
  bool repeats = false;                    // It runs once for each run of a parent.
  bool has_children = false;
  bool is_reachable = true;  // No join above it needs a job outside of the run.
  bool is_cleanup = false;   // It is a `finally` step, or below one.

  bool is_finally() const { return node.condition() == store::PipelineGraph::FINALLY; }
  bool has_outcome() const {
    return row.open_runs() == 0 && row.outcome() > store::RunSummary::RUNNING;
  }
  bool is(store::RunSummary::Outcome outcome) const {
    return has_outcome() && row.outcome() == outcome;
  }
  bool is_unsuccessful() const {
    return has_outcome() && !is(store::RunSummary::SUCCESS) && !is(store::RunSummary::NOT_NEEDED);
  }
  bool may_have_run() const { return row.is_lost() || row.reason() == store::LedgerRow::RESTORED; }
  // No children follow a run that a newer one has replaced, even if it succeeds.
  bool leaves_work() const { return is_unsuccessful() || (row.is_replaced() && has_children); }
};

struct PipelineRows {
  store::PipelineRun run;
  std::map<std::string, StepRows> steps{};  // Empty unless the run has a stored graph.

  static PipelineRows read(const store::Reader& reader, const store::Root& root);
  std::string describe() const;
  PipelineId id() const { return {run.root().uid(), run.root().group()}; }
  bool is_finished() const { return run.has_finished_at(); }
  bool has_failure() const;
  // Whether a backfill from another step has left it out, or has copied its outcome.
  bool is_outside_backfill(const std::string& step) const;
};

struct Transition {
  const store::Reader& reader_before;
  const store::Reader& reader;
  const raft::Command& command;
  const std::vector<store::RunSummary>& indexed;  // By the command, for all jobs.
  PipelineRows before;
  PipelineRows after;
  // By job. A run that found no node is only among the ended ones.
  std::multimap<std::string, store::OpenGroup> launched{};
  std::multimap<std::string, store::RunSummary> ended{};

  bool is(state::Kind kind) const { return static_cast<state::Kind>(command.kind) == kind; }
  bool is_new() const { return !before.run.has_root(); }
  bool finishes() const { return after.is_finished() && !before.is_finished(); }
  // Whether the command reports what nodes did before a recovery.
  bool is_recall() const { return is(state::Kind::RecallRun) || is(state::Kind::ReportRuns); }
  // Whether it is a resume, a mark or a replay of this run.
  bool is_resume() const;
  // Whether the step has just got its outcome.
  bool decides(const std::string& step) const;
  std::optional<state::FoundJob> find_job(const std::string& name) const;
  // All kept runs of the same root.
  std::vector<store::PipelineRun> siblings() const;
  void expect(bool holds, const std::string& step, const char* fault) const;
};

class PipelinePromise {
 public:
  virtual ~PipelinePromise() = default;
  virtual void check(const Transition& t) = 0;
};

using PipelinePromises = std::map<std::string, std::unique_ptr<PipelinePromise>>;  // By name.
void add_outcome_promises(PipelinePromises* promises);
void add_launch_promises(PipelinePromises* promises);

}  // namespace dkron::sim
