// Subject: one part of the replicated state, such as jobs or secrets.
//
// Each sub-folder describes its subject in subject.cpp, and subjects() lists them all. The machine,
// the version gate, snapshots, restores, `recover inspect` and the invariant checks work from these
// descriptors, so they cannot miss a new command or kind of row. Immutable and thread-safe.
#pragma once

#include <cstdint>
#include <functional>
#include <span>
#include <string>
#include <vector>

#include "core/state/command_table.h"
#include "lib/base/try.h"

namespace dkron::store {
class Backfill;
class BackfillRunCommand;
class PipelineRun;
class PipelineStep;
}  // namespace dkron::store

namespace dkron::state {

class InvariantCheck;
struct FoundJob;

// What a snapshot archive and its restore do with a kind of row.
enum class Restore {
  Replaced,     // The archive's rows replace the current ones.
  Merged,       // Subject::merge combines the two.
  Dropped,      // Archives contain the rows, but a restore does not store them.
  NotArchived,  // The rows describe the live cluster, and a restore leaves them unchanged.
};

// A job's rows have its uid after the prefix. They are erased with the job, but those of
// PipelineRoot can be too many for one entry, and then outlive it for a moment.
enum class Owner { None, Job, JobOnce, PipelineRoot };

// A row of an archive on its way into the store.
struct RestoredRow {
  std::string_view key;
  std::string value;
  std::uint64_t index = 0;  // Of the entry that restores it.
  ClusterVersion version = kFirstClusterVersion;
  std::uint64_t used_uid = 0;  // The highest uid that the row reserves.
};

struct RowKind {
  // A key belongs to the longest prefix that matches. Without a final slash, this is a whole key.
  std::string_view prefix;
  // Null if any bytes are valid, or if the row never comes from an archive.
  bool (*is_readable)(std::string_view key, std::string_view value) = nullptr;
  Restore restore = Restore::Replaced;
  Owner owner = Owner::None;
  // How `snapshot inspect` counts the rows: a singular noun, and a JSON key that must not change.
  std::string_view noun{};
  std::string_view json_name{};
  // Set if each row is an object that users manage, with its name after the prefix. Returns bytes
  // that are equal if two rows define the same object, and that contain no secret.
  std::string (*content)(std::string_view value) = nullptr;
  // Helps an operator to recognize the object and to tell its age. Optional, and never a secret.
  std::string (*summary)(std::string_view value) = nullptr;
  // The write that copies the object to a cluster. Null only for jobs, which are copied together.
  Write (*copy)(std::string_view name, std::string_view value) = nullptr;
  // Fits a readable row of an archive to this cluster's log. Returns false to refuse the archive.
  bool (*adapt)(RestoredRow* row) = nullptr;
};

// A run that is over. One that found no node has no targets.
struct EndedRun {
  const store::JobDefinition& definition;
  const store::JobState& state;
  const store::OpenGroup& run;
  Instant end;
  store::LedgerRow::Reason reason = store::LedgerRow::NONE;  // Why it found no node.
  bool had_queued_run = false;                               // Of the job, until this end.
};

// A node has reported whether an attempt that was recorded as lost has started.
struct StartReport {
  std::uint64_t uid = 0;
  std::int64_t group = 0;
  Instant time;  // The scheduled time of its run; zero if there is none.
  bool has_started = false;
  // The rest is set only if it has not.
  std::uint64_t schedule_revision = 0;  // See store::LostAttempt.
  Instant now{};
};

// How a subject follows what happens in the subjects below it, which do not know it.
struct Hooks {
  // A scheduled time of a job with `needs` is due. Sets `unmet` unless all of them are met.
  Result<void> (*needs_due)(Txn& txn, const store::JobDefinition& definition, Instant time,
                            store::NeedStatus* unmet) = nullptr;
  // That time has to wait. The caller then stores the job's state.
  Result<void> (*needs_awaited)(Txn& txn, const store::JobDefinition& definition, Instant time,
                                Instant since, store::JobState* state) = nullptr;
  // A user marks the root of the pipeline run as done. The caller then adds the user's values.
  Result<void> (*root_marking)(const store::Reader& reader, const store::PipelineRun& run,
                               store::PipelineStep* root) = nullptr;
  // A user has marked the job's step in the pipeline run as done. `time` is its scheduled time.
  Result<void> (*step_marked)(Txn& txn, std::uint64_t uid, const store::Root& root, Instant time,
                              Instant now) = nullptr;
  // Sets `refusal` if the execution must not be replayed now.
  Result<void> (*replay_requested)(Txn& txn, const FoundJob& job,
                                   const store::ManualRunCommand& command,
                                   raft::Outcome* refusal) = nullptr;
  // Sets `is_settled` if a run that only its node knows must not continue.
  Result<void> (*run_recalled)(Txn& txn, const store::RecallRunCommand& run,
                               bool* is_settled) = nullptr;
  // The caller then stores the job's state and the run.
  Result<void> (*run_opening)(Txn& txn, const store::JobDefinition& definition,
                              store::JobState* state, store::OpenGroup* run) = nullptr;
  // Sets `must_wait` if the retry has to pass may_take_slot() even without a pool.
  Result<void> (*run_retrying)(Txn& txn, const store::JobDefinition& definition,
                               store::OpenGroup* run, bool* must_wait) = nullptr;
  // For records of any run that ends, before the job's state is stored.
  Result<void> (*run_closed)(Txn& txn, const EndedRun& ended) = nullptr;
  // For what follows from it. Not called for a run that is skipped, or ended by a restore.
  Result<void> (*run_ended)(Txn& txn, const EndedRun& ended) = nullptr;
  // The real result of a lost attempt has arrived after its run ended, and is stored as `row`.
  Result<void> (*result_corrected)(Txn& txn, const store::JobState& state,
                                   const store::DoneCommand& result,
                                   const store::Execution& row) = nullptr;
  // The attempt's run has ended, and the job's state is stored.
  Result<void> (*start_reported)(Txn& txn, const StartReport& report) = nullptr;
  // Scheduled times or triggers of a job have got this outcome.
  Result<void> (*times_recorded)(Txn& txn, std::uint64_t uid, const std::string& job,
                                 const store::LedgerRow& row) = nullptr;
  // A pipeline run has finished, or a late result has corrected it. The caller then stores it.
  Result<void> (*pipeline_finished)(Txn& txn, const store::JobState& root, store::PipelineRun* run,
                                    bool is_correction) = nullptr;
  // A time of a backfill gets no run, because its needs were not met.
  Result<void> (*backfill_time_skipped)(Txn& txn, const store::Backfill& backfill,
                                        Instant time) = nullptr;
  // A recovery or a restore is about to cancel the backfill.
  Result<void> (*backfill_abandoned)(Txn& txn, const store::Backfill& backfill) = nullptr;
  // Ends queued runs of the job, and counts them in `answer`.
  Result<void> (*queue_canceled)(Txn& txn, std::uint64_t uid, Instant now,
                                 store::CancelRunsAnswer* answer) = nullptr;
  Result<void> (*backfill_canceled)(Txn& txn, const store::CancelRunsCommand& cancel) = nullptr;
  // A time of a backfill has been launched without a run of its own job.
  Result<void> (*backfill_started_at_step)(Txn& txn, const store::Backfill& backfill,
                                           const store::BackfillRunCommand& command) = nullptr;
  Result<void> (*cluster_recovered)(Txn& txn, const store::Recovery& recovery) = nullptr;
};

struct Subject {
  std::vector<CommandInfo> commands;
  std::vector<RowKind> rows;
  Hooks hooks;
  // The subject's invariants: those of each job, and then the others.
  Result<void> (*check_job)(InvariantCheck& check, const FoundJob& job) = nullptr;
  Result<void> (*check)(InvariantCheck& check) = nullptr;
  // Carries the current rows over into the generation that a restore is about to activate.
  Result<void> (*merge)(Txn& txn, std::uint32_t generation) = nullptr;
  // The idempotent writes that a fenced server sends to the cluster without an operator's action.
  Result<std::vector<Write>> (*revocations)(const store::Reader& fenced) = nullptr;
};

// From the bottom up: a subject includes only those before it (tests/tidy/structure.py).
std::span<const Subject> subjects();

// Calls the hook of each subject that has it, in their order.
template <class Hook, class... Arguments>
Result<void> call_hooks(Hook Hooks::* hook, Arguments&&... arguments) {
  for (const Subject& subject : subjects()) {
    if (subject.hooks.*hook != nullptr) DK_TRY((subject.hooks.*hook)(arguments...));
  }
  return {};
}

// The kinds of all subjects, sorted by prefix.
std::span<const RowKind* const> row_kinds();
// Null if the key belongs to no subject.
const RowKind* find_row_kind(std::string_view key);
bool is_archived(std::string_view key);
// Whether the row can be decoded as what its key says.
bool is_readable_row(std::string_view key, std::string_view value);

// The kinds of the objects that users manage, sorted by prefix.
std::vector<const RowKind*> object_kinds();
// How operators name the object with this key: "secrets/db-password".
std::string object_id(std::string_view key);
// Calls `visit(key, value)` for the objects from the key `from` on, until it returns false.
Result<void> visit_objects(const store::Reader& reader, std::string_view from,
                           const std::function<bool(std::string_view, std::string_view)>& visit);

}  // namespace dkron::state
