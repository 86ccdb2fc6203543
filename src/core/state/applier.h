// Applier: applies the commands of one entry to the store's batch.
//
// Lives for one entry, on the raft thread. Each command sees what the one before it wrote. A
// refused command (business errors are Outcomes) is rolled back to a save point and leaves nothing
// behind; an Error from a member means that the disk failed and stops the node.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/state/changes.h"
#include "core/state/command_table.h"
#include "core/state/jobs/definition_cache.h"
#include "secrets.pb.h"
#include "security.pb.h"
#include "storage/raft/node.h"
#include "storage/store/store.h"

namespace dkron::store {
class Backfill;
class BackfillRunCommand;
class CancelBackfillCommand;
class ImportedExecution;
class ImportHistoryCommand;
class StartBackfillCommand;
}  // namespace dkron::store

namespace dkron::state {

class Applier {
 public:
  // `definitions` may be null. It only saves time.
  Applier(store::Batch& batch, std::uint64_t index, Changes& changes,
          DefinitionCache* definitions = nullptr)
      : batch_(batch), index_(index), changes_(changes), definitions_(definitions) {}

  Result<raft::Outcome> apply(const raft::CommandView& command);
  // Completes the batch. Call it after the entry's last command.
  void write_deferred();

 private:
  friend struct CommandTable;
  using Outcome = raft::Outcome;
  struct FoundJob {
    store::JobDefinition definition;
    store::JobState state;
  };
  // For commands that do not change the definition.
  struct RunnableJob {
    std::shared_ptr<const DefinitionCache::Entry> parsed;
    store::JobState state;
  };

  Result<Outcome> dispatch(const raft::CommandView& command);

  // apply_jobs.cpp
  Result<Outcome> init_cluster(const store::InitClusterCommand& command);
  Result<Outcome> set_job(const store::SetJobCommand& command);
  Result<Outcome> delete_job(const store::DeleteJobCommand& command);
  Result<Outcome> toggle_job(const store::ToggleJobCommand& command);
  Result<Outcome> delete_executions(const store::DeleteExecutionsCommand& command);
  Result<Outcome> set_pause(const store::SetPauseCommand& command);
  Result<Outcome> record_recovery(const store::RecordRecoveryCommand& command);
  Result<Outcome> set_next(const store::SetNextCommand& command);
  Result<void> leave_schedule(const store::Overdue& overdue, Instant now,
                              const store::JobDefinition& definition, store::JobState* state);
  Result<void> erase_job(const store::JobDefinition& definition);

  // apply_deleted_runs.cpp
  // The job's open runs; none below cluster version 4.
  Result<std::vector<store::OpenGroup>> groups_to_outlive(const store::JobState& state);
  Result<void> mark_runs_outdated(const store::JobState& state);
  // Stores and returns the open attempts of a job that is about to be erased.
  Result<store::DeletedRuns> list_deleted_runs(const FoundJob& job);
  Result<store::DeletedRuns> find_deleted_rivals(const store::JobDefinition& definition);
  Result<void> replace_deleted_runs(const store::JobDefinition& definition);
  // False when the attempt is not listed.
  Result<bool> end_deleted_run(const store::DoneCommand& command);
  Result<void> give_turns_after(const store::DeletedRun& run);

  // apply_version.cpp
  Result<Outcome> set_cluster_version(const store::SetClusterVersionCommand& command);

  // apply_scheduler.cpp
  static Result<void> prepare_pause_scheduler(const PrepareContext& context,
                                              store::PauseSchedulerCommand* command);
  static Result<void> prepare_resume_scheduler(const PrepareContext& context,
                                               store::ResumeSchedulerCommand* command);
  Result<Outcome> pause_scheduler(const store::PauseSchedulerCommand& command);
  Result<Outcome> resume_scheduler(const store::ResumeSchedulerCommand& command);
  void put_scheduler(store::SchedulerState state);
  enum class Gate { Open, Paused, Skipped };
  // Whether a run may start for this scheduled time.
  Result<Gate> gate_of(const store::Time& instant, const store::Time& now);

  // apply_nodes.cpp
  static Result<void> prepare_set_node_drain(const PrepareContext& context,
                                             store::SetNodeDrainCommand* command);
  static Result<void> prepare_set_fenced_server(const PrepareContext& context,
                                                store::SetFencedServerCommand* command);
  Result<Outcome> set_node_drain(const store::SetNodeDrainCommand& command);
  Result<Outcome> set_fenced_server(const store::SetFencedServerCommand& command);
  // Refuses nodes that the proposer chose before it learned that they are drained.
  Result<Outcome> check_not_drained(const std::vector<RunTarget>& targets,
                                    const std::vector<RunTarget>& others);
  Result<Outcome> refuse_without_target(const std::string& job_name);
  static bool is_drained(const store::DrainedNodes& nodes, const std::string& name);

  // apply_access.cpp
  static Result<void> prepare_set_policy(const PrepareContext& context,
                                         store::SetPolicyCommand* command);
  static Result<void> prepare_set_token(const PrepareContext& context,
                                        store::SetTokenCommand* command);
  Result<Outcome> set_policy(const store::SetPolicyCommand& command);
  Result<Outcome> delete_policy(const store::DeletePolicyCommand& command);
  Result<Outcome> set_token(const store::SetTokenCommand& command);
  Result<Outcome> delete_token(const store::DeleteTokenCommand& command);
  Result<store::AclState> access_state();
  void put_token(const store::AclToken& token, store::AclState* state);
  // Returns the token that was stored, if any.
  Result<std::optional<store::AclToken>> erase_token(const std::string& accessor,
                                                     store::AclState* state);
  Result<void> purge_tokens(Instant now, store::AclState* state);
  // Before `generation` becomes the state.
  Result<void> carry_over_access(std::uint32_t generation);
  Result<void> keep_access_row(const std::string& key, const std::string& value,
                               store::AclState* state);

  // apply_audit.cpp
  static Result<void> prepare_append_audit(const PrepareContext& context, store::AuditBatch* batch);
  Result<Outcome> append_audit(const store::AuditBatch& command);

  // apply_secrets.cpp
  static Result<void> prepare_set_secret(const PrepareContext& context,
                                         store::SetSecretCommand* command);
  static Result<void> prepare_delete_secret(const PrepareContext& context,
                                            store::DeleteSecretCommand* command);
  static Result<void> prepare_reencrypt_secrets(const PrepareContext& context,
                                                store::ReencryptSecretsCommand* command);
  Result<Outcome> set_secret(const store::SetSecretCommand& command);
  Result<Outcome> delete_secret(const store::DeleteSecretCommand& command);
  Result<Outcome> reencrypt_secrets(const store::ReencryptSecretsCommand& command);
  void put_secret(const std::string& name, const store::Secret& secret);

  // apply_import.cpp
  static Result<void> prepare_import_history(const PrepareContext& context,
                                             store::ImportHistoryCommand* command);
  Result<Outcome> import_history(const store::ImportHistoryCommand& command);
  // Sets the phase and enables the job, as far as the command asks. Refuses an unknown job.
  Result<Outcome> move_imported_schedule(const store::ImportHistoryCommand& command);
  // False if the execution is known, or too old to keep.
  Result<bool> add_imported_execution(const store::ImportedExecution& execution,
                                      store::JobState* state);

  // apply_backfill.cpp
  static Result<void> prepare_start_backfill(const PrepareContext& context,
                                             store::StartBackfillCommand* command);
  static Result<void> prepare_cancel_backfill(const PrepareContext& context,
                                              store::CancelBackfillCommand* command);
  Result<Outcome> start_backfill(const store::StartBackfillCommand& command);
  Result<Outcome> cancel_backfill(const store::CancelBackfillCommand& command);
  Result<Outcome> backfill_run(const store::BackfillRunCommand& command);
  Result<bool> has_no_rival(const store::JobDefinition& definition, const store::JobState& state);
  Result<void> end_backfill_run(const store::OpenGroup& group, std::string_view status,
                                const store::JobState& state);
  Result<void> correct_backfill_run(std::uint64_t uid, const store::Execution& execution);
  // For a state that may lack runs which were launched. Runs in progress continue.
  Result<void> abandon_backfills(const store::Time& now, const std::string& by);
  Result<void> trim_backfilled(std::uint64_t uid, std::size_t keep);
  Result<void> erase_backfill_executions(std::uint32_t keep, store::JobState* state);
  void put_backfill(const store::Backfill& backfill);

  // apply_failures.cpp
  // Call these before the job's state is written.
  void count_run(const store::JobDefinition& definition, const store::OpenGroup& group,
                 bool has_succeeded, store::JobState* state);
  static void count_success(const store::JobDefinition& definition, store::JobState* state);
  static void adopt_failure_options(const store::JobDefinition& before,
                                    const store::JobDefinition& after, Instant now,
                                    store::JobState* state);
  Result<void> disable_failing_jobs();
  Result<Outcome> success_overdue(const store::SuccessOverdueCommand& command);

  // apply_family.cpp
  Result<Outcome> check_parents(const store::JobDefinition& definition);
  Result<void> move_to_parents(const std::string& child, const std::vector<std::string>& before,
                               const std::vector<std::string>& after);
  Result<void> edit_dependents(const std::string& parent, const std::string& child, bool add);
  Result<void> add_deferred_dependents();
  Result<Outcome> apply_steps(const store::TransactionCommand& command);
  Result<bool> gather(const store::JobDefinition& child, const std::string& parent,
                      const store::Root& root);

  // apply_calendars.cpp
  static Result<void> prepare_set_calendar(const PrepareContext& context,
                                           store::SetCalendarCommand* command);
  static Result<void> prepare_delete_calendar(const PrepareContext& context,
                                              store::DeleteCalendarCommand* command);
  Result<Outcome> set_calendar(const store::SetCalendarCommand& command);
  Result<Outcome> delete_calendar(const store::DeleteCalendarCommand& command);
  Result<Outcome> move_to_calendars(const store::JobDefinition* before,
                                    const store::JobDefinition* after,
                                    std::optional<std::uint64_t> planned_with);

  // apply_transaction.cpp
  Result<Outcome> transaction(const store::TransactionCommand& command);
  Result<bool> holds(const store::TransactionCommand::Condition& condition);

  // apply_admission.cpp
  struct Holder {          // A run that keeps others from beginning.
    std::string job_name;  // "": the same job's.
    std::int64_t group = 0;
    bool is_backfill = false;
  };
  struct Taken {
    std::optional<Holder> everywhere;
    std::map<std::string, Holder> nodes;
  };
  struct Admission {
    store::LedgerRow::Reason reason = store::LedgerRow::NONE;
    Holder holder;  // Of CONCURRENCY and QUEUED.
  };
  Result<Admission> admit(const store::JobDefinition& definition, const store::JobState& state,
                          Instant instant, const std::vector<RunTarget>& others,
                          std::vector<RunTarget>* targets);
  Result<std::optional<Holder>> find_holder(const store::JobDefinition& definition,
                                            const store::JobState& state,
                                            const std::vector<RunTarget>& others,
                                            std::vector<RunTarget>* targets);
  Result<Taken> find_taken(const store::JobDefinition& definition, const store::JobState& state);
  Result<std::vector<FoundJob>> rivals_of(const store::JobDefinition& definition,
                                          const store::JobState& state);
  Result<std::vector<FoundJob>> keyed_jobs(const std::string& key);
  void wait_for_turn(const std::optional<store::Time>& instant,
                     const std::optional<store::Root>& root, store::JobState* state);
  static void stop_waiting(store::JobState* state);
  Result<void> give_turns(const store::JobDefinition& definition, store::JobState* state);
  Result<void> give_turns(std::vector<FoundJob> rivals, store::JobState* held);
  void open_turn(const store::JobDefinition& definition, store::JobState* state);
  Result<Outcome> move_to_key(std::uint64_t uid, const std::string& before,
                              const std::string& after);

  // apply_launch.cpp
  Result<Outcome> launch(const store::LaunchCommand& command);
  Result<Outcome> miss(const store::MissCommand& command);
  Result<Outcome> manual_run(const store::ManualRunCommand& command);
  Result<Outcome> dependent_run(const store::DependentRunCommand& command);
  // All but the outcome.
  static store::LedgerRow row_of(const Admission& admission, const store::Time& instant,
                                 const store::Time& now);
  Result<void> add_skipped_child(const store::DependentRunCommand& command,
                                 const Admission& admission, store::JobState* state);
  Result<Outcome> retry(const store::RetryCommand& command);
  Result<Outcome> started(const store::StartedCommand& command);
  Result<Outcome> too_long(const store::TooLongCommand& command);
  Result<Outcome> open_group(const store::JobDefinition& definition, store::JobState* state,
                             store::OpenGroup group, std::vector<RunTarget> targets,
                             bool may_replace, std::shared_ptr<const model::Job> job = nullptr);
  Result<void> place_retry(const store::RetryCommand& command, const Taken& taken,
                           const store::OpenGroup& group, store::Target* target);
  std::uint64_t next_fence(store::JobState* state) const;

  // apply_groups.cpp
  struct ParsedGroup {
    store::OpenGroup row;
    bool is_changed = false;
    bool is_erased = false;
  };
  // Null if the run is not in progress. Valid until the next call.
  Result<store::OpenGroup*> edit_group(std::uint64_t uid, std::int64_t group);
  void put_group(const store::OpenGroup& group);
  void erase_group(const store::OpenGroup& group);

  // apply_cancel.cpp
  Result<Outcome> cancel_runs(const store::CancelRunsCommand& command);
  Result<std::uint32_t> cancel_groups(const store::CancelRunsCommand& command, bool is_replacement,
                                      const store::JobDefinition& definition,
                                      store::JobState* state);
  Result<void> cancel_targets(const store::CancelRunsCommand& command, const std::string& job_name,
                              store::OpenGroup* group);
  Result<void> cancel_retry(const store::CancelRunsCommand& command, const std::string& job_name,
                            const store::OpenGroup& group, const store::Target& target);
  Result<void> replace_runs(const store::JobDefinition& definition, store::JobState* state);

  // apply_done.cpp
  Result<Outcome> done(const store::DoneCommand& command);
  Result<void> store_result(const store::DoneCommand& command, const store::Execution& row,
                            store::JobState* state);
  // `scheduled_at` null: the run has no due time.
  Result<void> record_without_node(std::int64_t group, const store::Time* scheduled_at,
                                   const store::Time& now, const store::JobDefinition& definition,
                                   store::LedgerRow::Reason reason, const std::string& why,
                                   store::JobState* state);
  Result<Outcome> keep_or_complete(const store::JobDefinition& definition,
                                   const store::OpenGroup& group, store::JobState* state);
  Result<std::string> recorded_status(std::uint64_t uid, std::int64_t group);
  Result<Outcome> late_result(const store::DoneCommand& command,
                              const store::JobDefinition& definition, store::OpenGroup* group,
                              store::JobState* state);
  Result<void> count_result(const store::DoneCommand& command, store::JobState* state);
  Result<void> count_day(Instant day, int successes, int failures, Instant now);
  // Without what follows from its end.
  Result<void> close_group(const store::JobDefinition& definition, const store::OpenGroup& group,
                           store::JobState* state);
  Result<void> complete_group(const store::JobDefinition& definition, const store::OpenGroup& group,
                              store::JobState* state);
  Result<bool> start_followers(const store::JobDefinition& definition, const store::JobState& state,
                               const store::OpenGroup& group, std::string_view status);
  Result<void> tell_last(const store::JobDefinition& definition, const store::JobState& state,
                         std::int64_t group);
  Result<void> trim_executions(const store::DoneCommand& newest,
                               const store::JobDefinition& definition, store::JobState* state,
                               bool is_backfill);
  Result<std::int64_t> erase_executions(std::int64_t from, std::uint32_t keep,
                                        store::JobState* state);

  // apply_ledger.cpp
  Result<void> record_overdue(const store::Overdue& overdue, Instant now,
                              const store::JobDefinition& definition, store::JobState* state);
  Result<void> void_future(store::JobState* state, Instant now);
  Result<void> add_ledger_row(store::JobState* state, const store::LedgerRow& row);
  Result<void> settle_queued(std::uint64_t uid, const store::Time& instant,
                             store::LedgerRow::Reason reason, std::int64_t group);
  Result<void> trim_ledger(store::JobState* state, Instant now);
  Result<bool> has_expired_ledger_row(std::uint64_t uid, Instant now);
  Result<void> cut_ledger(store::JobState* state, Instant now);
  Result<Outcome> trim_ledger_by_age(const store::TrimLedgerCommand& command);

  // apply_restore.cpp
  Result<Outcome> begin_restore(const store::BeginRestoreCommand& command);
  Result<Outcome> restore_rows(const store::RestoreRowsCommand& command);
  Result<Outcome> settle_restore(const store::SettleRestoreCommand& command);
  Result<Outcome> finish_restore(const store::FinishRestoreCommand& command);
  Result<Outcome> give_up_restore(const store::GiveUpRestoreCommand& command);
  Result<Outcome> erase_rows(const store::EraseRowsCommand& command);
  Result<store::RestoreState> restore_state();
  bool restore_row(std::string_view key, std::string_view value, store::RestoreState* restore,
                   store::Batch* beside) const;
  Result<void> lose_run(store::OpenGroup group, Instant now);

  // applier.cpp: typed rows.
  template <class Message>
  Result<std::optional<Message>> find(const std::string& key);
  template <class Message>
  void put(const std::string& key, const Message& message);
  Result<std::optional<FoundJob>> find_job(const std::string& name);
  Result<std::optional<FoundJob>> find_job(std::uint64_t uid);
  Result<std::optional<RunnableJob>> find_runnable_job(std::uint64_t uid);
  void put_state(const store::JobDefinition& definition, store::JobState* state,
                 bool definition_changed = false);
  Result<store::ClusterState> cluster();

  store::Batch& batch_;
  const std::uint64_t index_;
  Changes& changes_;
  DefinitionCache* const definitions_;
  // Set within a transaction: new children by parent, so that its row is not rewritten for each.
  std::optional<std::map<std::string, std::vector<std::string>>> deferred_dependents_;
  // Jobs that have reached their failure limit. They are disabled when the command is otherwise
  // complete, because its rules hold copies of their definitions.
  std::vector<std::uint64_t> failing_jobs_;
  std::map<std::pair<std::uint64_t, std::int64_t>, ParsedGroup> groups_;  // By uid and group.
  bool defers_groups_ = false;
};

// Business outcomes.
inline raft::Outcome refuse(ErrorCode code, std::string message) {
  return raft::Outcome{code, std::move(message), {}};
}
raft::Outcome accept(const google::protobuf::MessageLite& answer);

// The record of an attempt that has ended; `group` null: its run is over.
store::Execution execution_row(const store::DoneCommand& command, const std::string& job_name,
                               const store::OpenGroup* group);

// No target is open and no retry waits.
bool is_complete(const store::OpenGroup& group);

// The same bytes on every server: protobuf writes maps in an order of its own otherwise.
std::string to_row_bytes(const google::protobuf::MessageLite& message);

template <class Message>
Result<std::optional<Message>> Applier::find(const std::string& key) {
  auto bytes = batch_.get(key);
  if (!bytes) return tl::unexpected<Error>(bytes.error());
  if (!bytes->has_value()) return std::optional<Message>();
  Message message;
  if (!message.ParseFromString(**bytes)) {
    return tl::unexpected<Error>(Error{ErrorCode::Corrupt, "store: unreadable row " + key});
  }
  return std::optional<Message>(std::move(message));
}

template <class Message>
void Applier::put(const std::string& key, const Message& message) {
  batch_.put(key, to_row_bytes(message));
}

}  // namespace dkron::state
