#include "core/state/command_table.h"

#include <algorithm>
#include <array>
#include <type_traits>

#include "backfill.pb.h"
#include "core/state/applier.h"
#include "migration.pb.h"

namespace dkron::state {
namespace {

// The message type that an apply rule takes.
template <class Rule>
struct MessageOf;
template <class Message>
struct MessageOf<Result<raft::Outcome> (Applier::*)(const Message&)> {
  using Type = Message;
};

template <auto Apply>
Result<raft::Outcome> decode_and_apply(Applier& applier, std::string_view payload) {
  typename MessageOf<decltype(Apply)>::Type message;
  if (!message.ParseFromArray(payload.data(), static_cast<int>(payload.size()))) {
    return fail(ErrorCode::Corrupt, "cannot decode a command in the Raft log");
  }
  return (applier.*Apply)(message);
}

// A payload that cannot be decoded would stop every server, so it must never reach the log. An
// unknown field comes from a newer server and would be ignored here but applied there.
template <auto Apply, auto Prepare>
Result<std::string> decode_and_prepare([[maybe_unused]] const PrepareContext& context,
                                       std::string_view payload) {
  typename MessageOf<decltype(Apply)>::Type message;
  if (!message.ParseFromArray(payload.data(), static_cast<int>(payload.size())))
    return invalid("the write is not a valid " + message.GetTypeName() + " message");
  const std::size_t size_bytes = message.ByteSizeLong();
  message.DiscardUnknownFields();
  if (message.ByteSizeLong() != size_bytes)
    return invalid("the write has fields that the leader does not support; upgrade the leader");
  if constexpr (!std::is_null_pointer_v<decltype(Prepare)>) {
    if (auto prepared = Prepare(context, &message); !prepared) return fail(prepared.error());
  }
  return message.SerializeAsString();
}

template <auto Apply>
constexpr CommandInfo command(Kind kind, std::string_view name, ClusterVersion since) {
  return {kind, name, since, decode_and_apply<Apply>};
}

template <auto Apply, auto Prepare = nullptr>
constexpr CommandInfo client_write(Kind kind, std::string_view name, ClusterVersion since) {
  return {kind, name, since, decode_and_apply<Apply>, decode_and_prepare<Apply, Prepare>};
}

}  // namespace

// The last column is the cluster version that introduced the command.
struct CommandTable {
  static constexpr std::array kRows{
      command<&Applier::init_cluster>(Kind::InitCluster, "InitCluster", 1),
      command<&Applier::set_job>(Kind::SetJob, "SetJob", 1),
      command<&Applier::delete_job>(Kind::DeleteJob, "DeleteJob", 1),
      command<&Applier::toggle_job>(Kind::ToggleJob, "ToggleJob", 1),
      command<&Applier::delete_executions>(Kind::DeleteExecutions, "DeleteExecutions", 1),
      client_write<&Applier::set_pause>(Kind::SetPause, "SetPause", 1),
      command<&Applier::record_recovery>(Kind::RecordRecovery, "RecordRecovery", 1),
      command<&Applier::set_next>(Kind::SetNext, "SetNext", 1),
      command<&Applier::launch>(Kind::Launch, "Launch", 1),
      command<&Applier::miss>(Kind::Miss, "Miss", 1),
      command<&Applier::manual_run>(Kind::ManualRun, "ManualRun", 1),
      command<&Applier::dependent_run>(Kind::DependentRun, "DependentRun", 1),
      command<&Applier::retry>(Kind::Retry, "Retry", 1),
      command<&Applier::started>(Kind::Started, "Started", 1),
      command<&Applier::done>(Kind::Done, "Done", 1),
      command<&Applier::trim_ledger_by_age>(Kind::TrimLedger, "TrimLedger", 1),
      command<&Applier::begin_restore>(Kind::BeginRestore, "BeginRestore", 1),
      command<&Applier::restore_rows>(Kind::RestoreRows, "RestoreRows", 1),
      command<&Applier::settle_restore>(Kind::SettleRestore, "SettleRestore", 1),
      command<&Applier::finish_restore>(Kind::FinishRestore, "FinishRestore", 1),
      command<&Applier::give_up_restore>(Kind::GiveUpRestore, "GiveUpRestore", 1),
      command<&Applier::erase_rows>(Kind::EraseRows, "EraseRows", 1),
      command<&Applier::cancel_runs>(Kind::CancelRuns, "CancelRuns", 1),
      command<&Applier::too_long>(Kind::TooLong, "TooLong", 1),
      client_write<&Applier::set_calendar, &Applier::prepare_set_calendar>(Kind::SetCalendar,
                                                                           "SetCalendar", 1),
      client_write<&Applier::delete_calendar, &Applier::prepare_delete_calendar>(
          Kind::DeleteCalendar, "DeleteCalendar", 1),
      command<&Applier::transaction>(Kind::Transaction, "Transaction", 1),
      // The leader proposes it only when every member supports the version that it carries.
      command<&Applier::set_cluster_version>(Kind::SetClusterVersion, "SetClusterVersion", 1),
      client_write<&Applier::pause_scheduler, &Applier::prepare_pause_scheduler>(
          Kind::PauseScheduler, "PauseScheduler", 3),
      client_write<&Applier::resume_scheduler, &Applier::prepare_resume_scheduler>(
          Kind::ResumeScheduler, "ResumeScheduler", 3),
      client_write<&Applier::set_node_drain, &Applier::prepare_set_node_drain>(Kind::SetNodeDrain,
                                                                               "SetNodeDrain", 3),
      client_write<&Applier::set_fenced_server, &Applier::prepare_set_fenced_server>(
          Kind::SetFencedServer, "SetFencedServer", 3),
      client_write<&Applier::set_policy, &Applier::prepare_set_policy>(Kind::SetPolicy, "SetPolicy",
                                                                       5),
      client_write<&Applier::delete_policy>(Kind::DeletePolicy, "DeletePolicy", 5),
      client_write<&Applier::set_token, &Applier::prepare_set_token>(Kind::SetToken, "SetToken", 5),
      client_write<&Applier::delete_token>(Kind::DeleteToken, "DeleteToken", 5),
      client_write<&Applier::append_audit, &Applier::prepare_append_audit>(Kind::AppendAudit,
                                                                           "AppendAudit", 5),
      client_write<&Applier::set_secret, &Applier::prepare_set_secret>(Kind::SetSecret, "SetSecret",
                                                                       5),
      client_write<&Applier::delete_secret, &Applier::prepare_delete_secret>(Kind::DeleteSecret,
                                                                             "DeleteSecret", 5),
      client_write<&Applier::reencrypt_secrets, &Applier::prepare_reencrypt_secrets>(
          Kind::ReencryptSecrets, "ReencryptSecrets", 5),
      client_write<&Applier::import_history, &Applier::prepare_import_history>(Kind::ImportHistory,
                                                                               "ImportHistory", 6),
      client_write<&Applier::start_backfill, &Applier::prepare_start_backfill>(Kind::StartBackfill,
                                                                               "StartBackfill", 7),
      client_write<&Applier::cancel_backfill, &Applier::prepare_cancel_backfill>(
          Kind::CancelBackfill, "CancelBackfill", 7),
      command<&Applier::backfill_run>(Kind::BackfillRun, "BackfillRun", 7),
      command<&Applier::success_overdue>(Kind::SuccessOverdue, "SuccessOverdue", 7),
  };
};

const CommandInfo* find_command(Kind kind) {
  const auto* found = std::find_if(CommandTable::kRows.begin(), CommandTable::kRows.end(),
                                   [kind](const CommandInfo& row) { return row.kind == kind; });
  return found == CommandTable::kRows.end() ? nullptr : found;
}

Requirement requirement_of(Kind kind) {
  const CommandInfo* info = find_command(kind);
  if (info == nullptr || info->since == kFirstClusterVersion) return {};
  return {info->since, "the " + std::string(info->name) + " command"};
}

Requirement requirement_of(const Write& write) {
  store::SetCalendarCommand command;
  if (write.kind == Kind::SetCalendar && command.ParseFromString(write.payload) &&
      (command.calendar().has_recurrence() || command.calendar().revision() != 0))
    return {4, "a calendar with events that recur indefinitely"};
  return requirement_of(write.kind);
}

Requirement requirement_of(const raft::Command& command) {
  Requirement highest = requirement_of(static_cast<Kind>(command.kind));
  if (static_cast<Kind>(command.kind) != Kind::Transaction) return highest;
  store::TransactionCommand transaction;
  transaction.ParseFromString(command.payload);
  for (const auto& step : transaction.steps())
    highest.raise_to(requirement_of(static_cast<Kind>(step.kind())));
  return highest;
}

}  // namespace dkron::state
