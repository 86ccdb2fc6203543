#include "core/state/command_teller.h"

#include "backfill.pb.h"
#include "core/state/command_table.h"
#include "domain/model/rows.h"
#include "lib/base/text/go_text.h"
#include "migration.pb.h"
#include "secrets.pb.h"
#include "security.pb.h"
#include "storage/store/keys.h"

namespace dkron::state {
namespace {

namespace keys = store::keys;

template <class Message>
Message parse_command(const raft::CommandView& command) {
  Message message;
  message.ParseFromArray(command.payload.data(), static_cast<int>(command.payload.size()));
  return message;
}

std::string job_named(const std::string& name) {
  return "job " + go::quote(name);
}

std::string time_text(const store::Time& time) {
  return format_rfc3339(model::get_time(time));
}

const char* end_of(const store::DoneCommand& done) {
  return done.success() ? "successfully" : done.lost() ? "as lost" : "with a failure";
}

const char* toggled(store::ToggleJobCommand::Wish wish) {
  switch (wish) {
    case store::ToggleJobCommand::ENABLE: return " enabled";
    case store::ToggleJobCommand::DISABLE: return " disabled";
    default: return " toggled";
  }
}

}  // namespace

CommandTeller::CommandTeller(const store::Reader* rows, State state)
    : rows_(rows), follows_(rows != nullptr && state == State::Before) {
  if (rows_ == nullptr) return;
  store::ClusterState cluster;
  const auto row = rows_->get(keys::kCluster);
  if (row && *row && cluster.ParseFromString(**row)) last_uid_ = cluster.last_uid();
}

bool CommandTeller::is_by_people(const raft::CommandView& command) {
  switch (static_cast<Kind>(command.kind)) {
    case Kind::SetJob:
    case Kind::DeleteJob:
    case Kind::ToggleJob:
    case Kind::DeleteExecutions:
    case Kind::ManualRun:
    case Kind::CancelRuns:
    case Kind::FinishRestore:
    case Kind::Transaction: return true;
    case Kind::AppendAudit:
    case Kind::SetFencedServer: return false;
    default: break;
  }
  const CommandInfo* info = find_command(static_cast<Kind>(command.kind));
  return info != nullptr && info->is_client_write();
}

std::string CommandTeller::tell(const raft::CommandView& command) {
  switch (static_cast<Kind>(command.kind)) {
    case Kind::InitCluster: return "cluster ID recorded";
    case Kind::SetJob:
      return set_job(parse_command<store::SetJobCommand>(command).definition().name());
    case Kind::DeleteJob: return delete_job(parse_command<store::DeleteJobCommand>(command).name());
    case Kind::ToggleJob: {
      const auto toggle = parse_command<store::ToggleJobCommand>(command);
      return job_named(toggle.name()) + toggled(toggle.wish());
    }
    case Kind::DeleteExecutions:
      return "executions of " +
             job_named(parse_command<store::DeleteExecutionsCommand>(command).name()) + " deleted";
    case Kind::SetPause:
      return parse_command<store::SetPauseCommand>(command).paused() ? "job submissions paused"
                                                                     : "job submissions resumed";
    case Kind::RecordRecovery: return "recovery recorded";
    case Kind::SetNext:
      return "next scheduled time of " + job(parse_command<store::SetNextCommand>(command).uid()) +
             " moved";
    case Kind::Launch: {
      const auto launch = parse_command<store::LaunchCommand>(command);
      return job(launch.uid()) + " launched for " + time_text(launch.instant());
    }
    case Kind::Miss: {
      const auto miss = parse_command<store::MissCommand>(command);
      return std::to_string(miss.count()) +
             (miss.count() == 1 ? " scheduled time of " : " scheduled times of ") +
             job(miss.uid()) + " recorded as not run";
    }
    case Kind::ManualRun:
      return job_named(parse_command<store::ManualRunCommand>(command).name()) + " run manually";
    case Kind::DependentRun:
      return job_named(parse_command<store::DependentRunCommand>(command).name()) +
             " run after its parent";
    case Kind::Retry: {
      const auto retry = parse_command<store::RetryCommand>(command);
      return "attempt " + std::to_string(retry.attempt()) + " of " + job(retry.uid()) +
             (retry.is_move() ? " reassigned from " + retry.node() : " dispatched");
    }
    case Kind::Started: {
      const auto started = parse_command<store::StartedCommand>(command);
      return job(started.uid()) + " started on " + started.node();
    }
    case Kind::Done: {
      const auto done = parse_command<store::DoneCommand>(command);
      return job(done.uid()) + " ended " + end_of(done) + " on " + done.node();
    }
    case Kind::TrimLedger:
      return "old ledger rows of " + job(parse_command<store::TrimLedgerCommand>(command).uid()) +
             " deleted";
    case Kind::BeginRestore: return "snapshot restore started";
    case Kind::RestoreRows:
    case Kind::SettleRestore: return "part of a snapshot loaded";
    case Kind::FinishRestore: return "state replaced by a snapshot";
    case Kind::GiveUpRestore: return "snapshot restore aborted";
    case Kind::EraseRows: return "part of the replaced state deleted";
    case Kind::CancelRuns:
      return "runs of " + job(parse_command<store::CancelRunsCommand>(command).uid()) + " canceled";
    case Kind::TooLong: {
      const auto run = parse_command<store::TooLongCommand>(command);
      return job(run.uid()) + " reported as running too long on " + run.node();
    }
    case Kind::SetCalendar:
      return "calendar " + go::quote(parse_command<store::SetCalendarCommand>(command).name()) +
             " saved";
    case Kind::DeleteCalendar:
      return "calendar " + go::quote(parse_command<store::DeleteCalendarCommand>(command).name()) +
             " deleted";
    case Kind::SetClusterVersion:
      return "cluster version raised to " +
             std::to_string(parse_command<store::SetClusterVersionCommand>(command).version());
    case Kind::PauseScheduler: return "scheduler paused";
    case Kind::ResumeScheduler:
      return parse_command<store::ResumeSchedulerCommand>(command).skips_missed()
                 ? "scheduler resumed, skipping missed runs"
                 : "scheduler resumed";
    case Kind::SetNodeDrain: {
      const auto drain = parse_command<store::SetNodeDrainCommand>(command);
      return "node " + drain.node().name() + (drain.drained() ? " drained" : " undrained");
    }
    case Kind::SetFencedServer: {
      const auto fenced = parse_command<store::SetFencedServerCommand>(command);
      return "server " + fenced.server().name() +
             (fenced.forget() ? " no longer listed as fenced" : " listed as fenced");
    }
    case Kind::SetPolicy:
      return "policy " +
             go::quote(parse_command<store::SetPolicyCommand>(command).policy().name()) + " saved";
    case Kind::DeletePolicy:
      return "policy " + go::quote(parse_command<store::DeletePolicyCommand>(command).name()) +
             " deleted";
    case Kind::SetToken:
      return "token " + parse_command<store::SetTokenCommand>(command).token().accessor() +
             " saved";
    case Kind::DeleteToken:
      return "token " + parse_command<store::DeleteTokenCommand>(command).accessor() + " revoked";
    case Kind::SetSecret:
      return "secret " + go::quote(parse_command<store::SetSecretCommand>(command).name()) +
             " saved";
    case Kind::DeleteSecret:
      return "secret " + go::quote(parse_command<store::DeleteSecretCommand>(command).name()) +
             " deleted";
    case Kind::ReencryptSecrets: return "secrets encrypted with another key";
    case Kind::ImportHistory:
      return "history of job " +
             go::quote(parse_command<store::ImportHistoryCommand>(command).name()) + " imported";
    case Kind::StartBackfill:
      return "backfill of " +
             job_named(parse_command<store::StartBackfillCommand>(command).name()) + " started";
    case Kind::CancelBackfill:
      return "backfill of " +
             job_named(parse_command<store::CancelBackfillCommand>(command).name()) + " canceled";
    case Kind::BackfillRun:
      return job(parse_command<store::BackfillRunCommand>(command).uid()) + " run by a backfill";
    case Kind::SuccessOverdue:
      return job(parse_command<store::SuccessOverdueCommand>(command).uid()) +
             " reported as overdue for a success";
    case Kind::AppendAudit: return "audit records added";
    case Kind::Transaction: return transaction(parse_command<store::TransactionCommand>(command));
    default: break;
  }
  if (const CommandInfo* info = find_command(static_cast<Kind>(command.kind)))
    return "a " + std::string(info->name) + " command";
  return "a command of kind " + std::to_string(command.kind);
}

std::string CommandTeller::transaction(const store::TransactionCommand& command) {
  std::string all;
  for (const auto& step : command.steps()) {
    all += all.empty() ? "" : ", ";
    all += tell({static_cast<std::uint16_t>(step.kind()),
                 static_cast<std::uint16_t>(step.version()), 0, step.payload()});
  }
  return all;
}

bool CommandTeller::is_known(const std::string& name) {
  const auto told = is_there_.find(name);
  if (told != is_there_.end()) return told->second;
  const auto row = rows_->get(keys::definition(name));
  return row && *row;
}

std::string CommandTeller::set_job(const std::string& name) {
  if (!follows_) return job_named(name) + " saved";
  if (is_known(name)) return job_named(name) + " changed";
  is_there_[name] = true;
  new_names_[++last_uid_] = name;
  return job_named(name) + " created";
}

std::string CommandTeller::delete_job(const std::string& name) {
  is_there_[name] = false;
  return job_named(name) + " deleted";
}

std::string CommandTeller::job(std::uint64_t uid) {
  const auto created = new_names_.find(uid);
  if (created != new_names_.end()) return job_named(created->second);
  if (rows_ != nullptr) {
    const auto row = rows_->get(keys::name_of(uid));
    if (row && *row) return job_named(**row);
  }
  return "the job with uid " + std::to_string(uid);
}

}  // namespace dkron::state
