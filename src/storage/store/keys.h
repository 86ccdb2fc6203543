// The key layout of the store. Numbers are big-endian, so that keys sort as their numbers.
//
//   m/applied                          applied index (8)
//   m/audit                            AuditState
//   m/audit/<series 1><~number 8>      AuditBatch, newest first
//   m/cluster                          ClusterState
//   m/deleted-runs/u<uid 8>            DeletedRuns of a job. The same runs are also listed under
//                                      m/deleted-runs/j<name> and m/deleted-runs/k<concurrency_key>
//   m/deleted-until                    Time: the latest outcome of any deleted job
//   m/drained                          DrainedNodes
//   m/fenced                           FencedServers
//   m/recoveries                       Recoveries
//   m/regions                          Regions
//   m/restore                          RestoreState
//   m/scheduler                        SchedulerState
//   j/<name>                           JobDefinition
//   u/<uid 8>                          name of the job with that uid
//   s/<uid 8>                          JobState
//   g/<uid 8><group 8>                 OpenGroup: a run under way
//   x/<uid 8><group 8><node>\0<attempt 4>   Execution;   o/<same>  its output
//   h/<uid 8><number 8>                JobDefinition: an earlier version, oldest first
//   l/<uid 8><~instant 12>             LedgerRow, newest first (by its newest instant)
//   b/<uid 8>                          Backfill;   n/<uid 8>  its BackfillTimes while it runs
//   e/<uid 8><~instant 12>             BackfilledRun, newest first
//   f/<uid 8><group 8>                 FollowUp: children still to start, or the run that waited;
//                                      this has the negative number of its ticket for a group
//   p/<uid 8><group 8><uid 8>          Gathering: parents of the job that have run, by the run that
//                                      they go back to
//   w/<uid 8><uid 8><group 8><group 8> empty: the root and the group of a recalled dependent run
//   k/<concurrency_key>                KeyedJobs
//   c/<name>                           Calendar
//   d/<YYYY-MM-DD>                     DailyStatistics
//   t/state                            AclState
//   t/p/<name>                         AclPolicy
//   t/t/<accessor>                     AclToken. Its accessor is also the value of
//                                      t/h/<hash of its secret> and t/e/<expiry 8><accessor>
//   v/<name>                           Secret; v/!usage is the SecretUsage
//   q/<sequence 8>                     RememberedOutcomes, oldest first. Earlier versions wrote one
//                                      request id here, and its RememberedOutcome to r/<id 8>
//
// A state that was restored from a snapshot has its rows elsewhere (generations.h).
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "lib/base/time.h"

namespace dkron::store::keys {

inline constexpr std::size_t kKindBytes = 2;  // The prefix that names the kind of a row.

// Two numbers: the index, and the history up to there (raft::StateMachine).
inline constexpr std::string_view kApplied = "m/applied";
inline constexpr std::string_view kCluster = "m/cluster";
inline constexpr std::string_view kDeletedRunsByKey = "m/deleted-runs/k";
inline constexpr std::string_view kDeletedRunsByName = "m/deleted-runs/j";
inline constexpr std::string_view kDeletedRunsByUid = "m/deleted-runs/u";
inline constexpr std::string_view kDrained = "m/drained";
inline constexpr std::string_view kFenced = "m/fenced";
inline constexpr std::string_view kRecoveries = "m/recoveries";
inline constexpr std::string_view kRegions = "m/regions";
inline constexpr std::string_view kRestore = "m/restore";
inline constexpr std::string_view kScheduler = "m/scheduler";
inline constexpr std::string_view kRequests = "q/";

void append_u64(std::string* key, std::uint64_t value);
std::uint64_t read_u64(std::string_view bytes);  // The first 8 bytes; 0 when there are fewer.

std::string definition(std::string_view name);
std::string name_of(std::uint64_t uid);
std::string state(std::uint64_t uid);
std::string group(std::uint64_t uid, std::int64_t group);
std::string groups_of(std::uint64_t uid);
std::string executions_of(std::uint64_t uid);
std::string executions_from(std::uint64_t uid, std::int64_t group);
std::string execution(std::uint64_t uid, std::int64_t group, std::string_view node,
                      std::uint32_t attempt);
std::string outputs_of(std::uint64_t uid);
std::string output(std::uint64_t uid, std::int64_t group, std::string_view node,
                   std::uint32_t attempt);
std::string versions_of(std::uint64_t uid);
std::string version(std::uint64_t uid, std::uint64_t number);
std::string ledger_of(std::uint64_t uid);
std::string ledger(std::uint64_t uid, Instant newest);
Instant ledger_instant(std::string_view key);
std::string backfill(std::uint64_t uid);
std::string backfill_times(std::uint64_t uid);
std::string backfilled_of(std::uint64_t uid);
// ledger_instant() reads the time from this key too.
std::string backfilled(std::uint64_t uid, Instant scheduled_at);
std::string follow_up(std::uint64_t uid, std::int64_t group);
std::string gatherings_of(std::uint64_t uid);
std::string gathering(std::uint64_t uid, std::uint64_t root_uid, std::int64_t root_group);
std::string keyed_jobs(std::string_view concurrency_key);
std::string calendar(std::string_view name);
std::string statistics(Instant day);
std::string statistics(std::string_view date);
std::string request(std::uint64_t request_id);
std::string request_sequence(std::uint64_t sequence);

// The smallest key behind all keys with this prefix.
std::string end_of(std::string_view prefix);

}  // namespace dkron::store::keys
