// Pipeline: one pipeline run in memory, for the apply rules and for every view.
//
// The run's row holds one byte for each step, so what a step may do follows from the graph and
// those bytes. The rows of the steps hold the details, and are read on demand. Changes stay in this
// object until write(), so a preview can work on a copy. It must not outlive its reader.
// Reads the disk: worker threads and the Raft thread only.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "core/state/pipelines/graph.h"
#include "core/state/pipelines/pipeline_rows.h"

namespace dkron::state {

// The low four bits of a step's byte. The numbers are stored.
enum class StepPhase : std::uint8_t {
  Waiting = 0,    // For its parents.
  Unblocked = 1,  // The same, but its job still shows that it was blocked.
  Requested = 2,  // By a user, and about to be triggered.
  Triggered = 3,
  Started = 4,   // It may still wait for a slot.
  Failed = 5,    // Also canceled after its start.
  Skipped = 6,   // Also canceled before its start.
  Replaced = 7,  // By a newer run. Whatever its outcome is, no children follow.
  Blocked = 8,
  Succeeded = 9,
  NotNeeded = 10,
  LeftOut = 11,  // Of a backfill that starts at another step. Its children do not wait for it.
};

// The high bits.
enum class StepFlag : std::uint8_t {
  Done = 0x10,     // It has an outcome, and no parent will trigger it again.
  Settled = 0x20,  // So has every step above it.
  HasValues = 0x40,
  IsCanceling = 0x80,
};

constexpr bool is_untriggered(StepPhase phase) {
  return phase < StepPhase::Triggered;
}
constexpr bool is_open(StepPhase phase) {
  return phase == StepPhase::Triggered || phase == StepPhase::Started;
}
constexpr bool is_unsuccessful(StepPhase phase) {
  return phase >= StepPhase::Failed && phase <= StepPhase::Blocked;
}
StepPhase phase_of(const store::PipelineStep& step);

bool is_running(const store::PipelineRun& run);
// For the run of a Pipeline, or one that has a stored graph.
bool has_succeeded(const store::PipelineRun& run);
// Whether the step has no known result, so that its work may be done or still in progress.
bool may_have_run(const store::PipelineStep& step);
// Whether its turn may have come on the old servers of a recovery, but no launch is known.
bool is_unreported(const store::PipelineStep& step);
// Whether it was to follow a mark while the root was at its max_active_runs.
bool awaits_turn(const store::PipelineStep& step);

class Pipeline {
 public:
  // What the parents of a step allow.
  struct Verdict {
    StepPhase phase = StepPhase::Triggered;  // Or Waiting, Blocked or NotNeeded.
    StepId parent = kRootStep;               // That blocks it.
  };

  // Steps without a byte in `run` are waiting.
  Pipeline(const store::Reader& reader, store::PipelineRun run, PipelineGraphPtr graph);
  // A run from before cluster version 10 gets a graph here, which write() stores.
  static Result<Pipeline> read(const store::Reader& reader, store::PipelineRun run);
  static Result<std::optional<Pipeline>> find(const store::Reader& reader, const store::Root& root);
  // Another run of the same root. It is faster than find() if the two share their graph.
  Result<std::optional<Pipeline>> find_other(const store::Root& root) const;

  const store::Reader& reader() const { return *reader_; }
  const store::PipelineRun& run() const { return run_; }
  store::PipelineRun& run() { return run_; }
  const PipelineGraph& graph() const { return *graph_; }

  StepPhase phase(StepId id) const;
  bool has(StepId id, StepFlag flag) const;
  StepId count(StepFlag flag) const;
  bool has_parts(StepId id) const { return run_.has_parts() && graph().is_repeating(id); }
  // A step without a row has the outcome WAITING, or NOT_NEEDED if it is left out.
  Result<store::PipelineStep> step(StepId id) const;
  // The first unsuccessful step, which is a blocked one only if there is no other.
  std::optional<StepId> first_failure() const;
  // Like may_have_run(), but also for a step that a restore has blocked.
  Result<bool> is_uncertain(StepId id) const;
  // Whether canceling the run would end any step.
  bool can_cancel() const;

  Result<Verdict> judge(StepId id) const;
  // The runs of its parents so far, after each of which a repeating step runs.
  Result<std::uint32_t> count_triggers(StepId id) const;

  // Also sets the phase, and the run's count of open runs. If the row counts runs that are not
  // among its parts, as it does after a recovery, the pipeline run continues without parts.
  Result<void> put(StepId id, store::PipelineStep step);
  // Gives the step the outcome Blocked or NotNeeded.
  Result<void> put(StepId id, const Verdict& verdict);
  // Skips a step that has not been triggered.
  Result<void> skip(StepId id, store::LedgerRow::Reason reason);
  // Notes that a blocked step may have run all the same, as known at `now`; see is_uncertain().
  Result<void> doubt_block(StepId id, Instant now);
  // Erases the row of a step that is not open.
  void reset(StepId id, StepPhase phase);
  // The same for Requested, but the step keeps what `done` says about its finished parts.
  Result<void> request(StepId id, store::PipelineStep done);
  void set(StepId id, StepFlag flag, bool is_set);
  // Sets Done and Settled from the step's phase and the flags of its parents.
  void update_flags(StepId id);
  Result<void> write(store::Batch& batch);

 private:
  std::uint8_t byte(StepId id) const;
  void set_byte(StepId id, unsigned value);
  store::PipelineStep empty_step(StepId id) const;
  Result<const store::PipelineStep*> load(StepId id) const;
  Result<std::set<StepId>> ignored_parents(StepId id) const;
  StepPhase judge_by_parent(StepId id, StepId parent) const;
  Result<void> adopt(StepId id);

  const store::Reader* reader_;
  store::PipelineRun run_;
  PipelineGraphPtr graph_;
  mutable std::map<StepId, store::PipelineStep> steps_;
  std::map<StepId, bool> changed_;  // False: the row is erased.
};

}  // namespace dkron::state
