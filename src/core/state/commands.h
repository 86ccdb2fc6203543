// The commands of the replicated log: their numbers, and how they become raft commands.
//
// Each has a row in its subject.cpp. A number is never reused, and a change of meaning gets a new
// one. A server that reads a kind or version it does not know stops with "upgrade me"
// (machine.cpp), because skipping would make it diverge. Messages are in proto/store.proto. Pure
// functions, thread-safe.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

#include "core/state/changes.h"
#include "storage/raft/node.h"
#include "store.pb.h"

namespace dkron::state {

enum class Kind : std::uint16_t {
  InitCluster = 1,
  SetJob = 2,
  DeleteJob = 3,
  ToggleJob = 4,
  DeleteExecutions = 5,
  SetPause = 6,
  SetNext = 7,
  Launch = 8,
  Miss = 9,
  ManualRun = 10,
  DependentRun = 11,
  Retry = 12,
  Started = 13,
  Done = 14,
  TrimLedger = 15,
  RecordRecovery = 16,
  BeginRestore = 17,
  RestoreRows = 18,
  SettleRestore = 19,
  FinishRestore = 20,
  GiveUpRestore = 21,
  EraseRows = 22,
  CancelRuns = 23,
  TooLong = 24,
  SetCalendar = 25,
  DeleteCalendar = 26,
  Transaction = 30,
  SetClusterVersion = 31,
  AdoptDefaults = 120,
  PauseScheduler = 32,
  ResumeScheduler = 33,
  SetNodeDrain = 34,
  SetFencedServer = 35,
  SetPolicy = 36,
  DeletePolicy = 37,
  SetToken = 38,
  DeleteToken = 39,
  AppendAudit = 40,
  SetSecret = 41,
  DeleteSecret = 42,
  ReencryptSecrets = 43,
  ImportHistory = 44,
  StartBackfill = 45,
  CancelBackfill = 46,
  BackfillRun = 47,
  SuccessOverdue = 48,
  RecallRun = 49,
  ReopenRuns = 50,
  RaiseFence = 51,
  AdoptRevocations = 52,
  CreateJoinToken = 53,
  DeleteJoinToken = 54,
  RegisterNode = 55,
  RemoveNode = 56,
  UpdateRegions = 57,
  SwitchRegion = 58,
  SetPool = 59,
  DeletePool = 60,
  EndWait = 61,
  ResumePipeline = 62,
  HoldJob = 63,
  RecordBacklog = 64,
  PausePool = 65,
  ForgetLostAttempts = 66,
  RestoreObjects = 67,
  ReportRuns = 70,
  DismissTimes = 71,
  SettleTimes = 72,
  RecordTenure = 76,
  RecordDrill = 77,
  CancelPipeline = 78,
  AdvancePipeline = 79,
  UpdateOutbox = 80,
  RetryNotifications = 81,
  AnnounceFindings = 84,
  UpdateDeadlines = 86,
  SettleNeeds = 90,
  ReportOutage = 93,
  IndexDueTimes = 94,
  ChangeOwed = 95,
  MarkTime = 96,
  FinishOwed = 97,
  ListOwedTimes = 98,
  AdoptOwed = 99,
  SetDestination = 100,
  DeleteDestination = 101,
  AddSilence = 102,
  DeleteSilence = 103,
  UpdateIncidents = 104,
  ReportOutageAlert = 105,
  MarkNodeWait = 106,
  ReviewRuns = 107,
  ForgetFinishedJobs = 108,
  UpdateRoster = 109,
  RecordJournals = 110,
  MarkOwed = 119,
};

inline constexpr std::uint16_t kCommandVersion = 1;

template <class Message>
raft::Command make_command(Kind kind, const Message& message, std::uint64_t request_id = 0) {
  raft::Command command;
  command.kind = static_cast<std::uint16_t>(kind);
  command.version = kCommandVersion;
  command.request_id = request_id;
  message.SerializeToString(&command.payload);
  return command;
}

// The targets of a command that starts runs.
template <class Message>
void add_targets(Message* command, const std::vector<RunTarget>& targets) {
  for (const RunTarget& target : targets) {
    command->add_targets(target.node);
    command->add_journals(target.journal);
  }
}

template <class Message>
std::vector<RunTarget> targets_of(const Message& command) {
  std::vector<RunTarget> targets;
  for (int i = 0; i < command.targets_size(); ++i) {
    targets.push_back({command.targets(i), i < command.journals_size() ? command.journals(i) : 0});
  }
  return targets;
}

// Further nodes that a run or a retry may take.
template <class Message>
void add_others(Message* command, const std::vector<RunTarget>& others) {
  for (const RunTarget& other : others) {
    command->add_others(other.node);
    command->add_other_journals(other.journal);
  }
}

template <class Message>
std::vector<RunTarget> others_of(const Message& command) {
  std::vector<RunTarget> others;
  for (int i = 0; i < std::min(command.others_size(), command.other_journals_size()); ++i)
    others.push_back({command.others(i), command.other_journals(i)});
  return others;
}

}  // namespace dkron::state
