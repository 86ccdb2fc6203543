// Views: reading jobs, executions, the ledger and statistics from the store.
//
// Every call may read the disk: worker threads and the raft thread only. Results are values. An
// Error is a disk failure or a damaged row; "no such job" is an empty optional.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "domain/model/execution.h"
#include "domain/model/jobs/job.h"
#include "storage/store/store.h"
#include "store.pb.h"

namespace dkron::state {

Result<std::optional<model::Job>> find_job(const store::Reader& reader, const std::string& name);
Result<std::optional<model::Job>> find_job(const store::Reader& reader, std::uint64_t uid);
// Without the fields of its state, which saves a read.
Result<std::optional<model::Job>> find_job_definition(const store::Reader& reader,
                                                      const std::string& name);
// The jobs that have this concurrency key.
Result<store::KeyedJobs> read_keyed_jobs(const store::Reader& reader,
                                         const std::string& concurrency_key);
// NotFound if there is no such job.
Result<model::Job> require_job(const store::Reader& reader, const std::string& name);


// Calls back for each job in the order of names, from the name `from` on, until it returns false.
Result<void> visit_jobs(const store::Reader& reader, const std::function<bool(model::Job)>& visit,
                        std::string_view from = {});

// The definitions of these jobs, without what became of them: what a filter or an order over many
// jobs needs. `names` ascend; `visit` gets the place among them. Those that are gone are left out.
Result<void> visit_definitions(const store::Reader& reader,
                               const std::vector<std::string_view>& names,
                               const std::function<void(std::size_t, const model::Job&)>& visit);

// The newest `limit` finished executions of the job and those under way, oldest first by group.
// Their outputs are left out; read_output() adds that of one which is shown.
Result<std::vector<model::Execution>> list_executions(const store::Reader& reader,
                                                      const model::Job& job, std::uint32_t limit);
Result<void> read_output(const store::Reader& reader, std::uint64_t uid,
                         model::Execution* execution);
Result<std::string> read_output(const store::Reader& reader, std::uint64_t uid,
                                const store::Execution& row);
// `id` may also be that of a run or a pipeline run. Of that run's attempts it takes one in
// progress, or else the last one, and among nodes a failed one.
Result<std::optional<model::Execution>> find_execution(const store::Reader& reader,
                                                       const model::Job& job,
                                                       const std::string& id);
// The open attempts of all jobs whose start has been recorded, up to about `limit`.
Result<std::vector<model::Execution>> list_started_attempts(const store::Reader& reader,
                                                            std::size_t limit);
// Whether the run is under way, or has an execution, or had one that was dropped for newer ones.
Result<bool> has_run(const store::Reader& reader, std::uint64_t uid, std::int64_t group);
// Why a run that its node still executes is to end: it counts as over without the node, and not
// only as lost. Empty: it is wanted, or not known.
Result<std::string> why_unwanted(const store::Reader& reader, const model::RunKey& run,
                                 const std::string& node);
// Whether a result of this attempt would be recorded: the attempt is open, or was recorded as lost.
Result<bool> awaits_result(const store::Reader& reader, const model::RunKey& run,
                           const std::string& node);
// Jobs with a run that is not over, also when it only waits for its retry; on `node`, if one is
// named.
Result<std::set<std::string>> find_busy_jobs(const store::Reader& reader, std::string_view node);

struct LedgerPage {
  std::vector<store::LedgerRow> rows;  // Newest first.
  std::uint64_t total = 0;
};
Result<LedgerPage> list_ledger(const store::Reader& reader, std::uint64_t uid, std::uint64_t start,
                               std::uint64_t count);
// The row that covers `instant`.
Result<std::optional<store::LedgerRow>> find_outcome(const store::Reader& reader, std::uint64_t uid,
                                                     Instant instant);

// Whether the ledger has rows that end before `instant`.
Result<bool> has_outcomes_before(const store::Reader& reader, std::uint64_t uid, Instant instant);

struct DayCount {
  std::string date;  // YYYY-MM-DD
  std::uint64_t success_count = 0;
  std::uint64_t failed_count = 0;
};
// The `days` days up to that of `today`, oldest first, absent ones with zeros.
Result<std::vector<DayCount>> list_statistics(const store::Reader& reader, Instant today, int days);

// What a new leader has to take up: runs (with their waiting retries) and children that wait.
struct OpenWork {
  std::vector<store::OpenGroup> groups;
  std::vector<store::FollowUp> follow_ups;
  store::DeletedRuns deleted_runs;
  // Instants up to here are not launched, since the state is that of a snapshot; zero: none.
  Instant decided_until;
  store::SchedulerState scheduler;
  std::vector<store::Pool> pools{};
  std::uint64_t cluster_version = 0;
  std::set<std::uint64_t> jobs_awaiting_needs{};
};
Result<OpenWork> list_open_work(const store::Reader& reader);

Result<store::ClusterState> read_cluster(const store::Reader& reader);
// The recoveries that this state has gone through, oldest first.
Result<store::Recoveries> read_recoveries(const store::Reader& reader);
// A sentence about one, for the log and for operators.
std::string describe(const store::Recovery& recovery);
Result<store::RestoreState> read_restore(const store::Reader& reader);

// Each of these is one point read of a small row. They describe the live cluster, so a snapshot
// restore does not change them.
Result<store::SchedulerState> read_scheduler(const store::Reader& reader);
// The current pause; nullopt while the scheduler is running.
Result<std::optional<store::SchedulerPause>> read_scheduler_pause(const store::Reader& reader);
Result<store::DrainedNodes> read_drained_nodes(const store::Reader& reader);
Result<std::vector<store::FencedServer>> read_fenced_servers(const store::Reader& reader);

// Runs in progress on the node, including those that wait for a retry there.
Result<std::uint32_t> count_active_runs(const store::Reader& reader, std::string_view node);

}  // namespace dkron::state
