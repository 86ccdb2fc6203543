// Control: what one may ask of the cluster; the door that the HTTP API and gRPC share.
//
// The leader proposes (leader/control.h); other servers forward (server/forwarding_control.h).
// All calls are made on
// the main loop's thread and answer there, exactly once, when the change is committed and applied.
// Errors: Unavailable "no leader" and the like, OutcomeUnknown after 10 s of asking again, and the
// business errors of the commands (NotFound, Conflict, InvalidArgument).
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "core/state/backup/restore_step.h"
#include "core/state/write.h"
#include "domain/model/execution.h"
#include "domain/model/jobs/job.h"

namespace dkron::state {

using OnDone = std::function<void(Result<void>)>;
using OnJob = std::function<void(Result<model::Job>)>;

struct SetJobOptions {
  bool is_restore = false;  // Take over counters and times, never lowering them.
  WriteOptions write{};
};

struct RunOptions {
  bool respect_concurrency = false;
  bool wait = false;  // Answer when the run and its retries are over.
  WriteOptions write{};
  model::RunInputsPtr inputs{};
  // Of the run that this one repeats: the id of its execution, and its due time.
  std::string repeats{};
  Instant scheduled_at{};
};

struct StartedRun {
  std::int64_t group = 0;
  model::Job job;  // As it was before the run: an ephemeral one may be gone behind it.
};

// Runs that somebody wants to end.
struct CancelWish {
  std::string job_name;
  std::int64_t group = 0;  // 0: all that are under way.
  std::string node;        // "": on all nodes.
  std::string by;          // For the record; see caller_text().
  std::string proof{};     // As in WriteOptions.
};

enum class ToggleWish { Flip, Enable, Disable };

class Control {
 public:
  virtual ~Control() = default;

  // `job` is validated here. Answers with the job as it is stored now.
  virtual void set_job(model::Job job, SetJobOptions options, OnJob done) = 0;
  // All of them or none, in that order, as a backup that is restored: parents before their
  // children. At most kJobsLimitBytes in the form of the log.
  static constexpr std::size_t kJobsLimitBytes = std::size_t{768} * 1024;
  virtual void restore_jobs(std::vector<model::Job> jobs, WriteOptions options, OnDone done) = 0;
  virtual void delete_job(std::string name, WriteOptions options, OnDone done) = 0;
  virtual void toggle_job(std::string name, ToggleWish wish, WriteOptions options, OnJob done) = 0;
  virtual void delete_executions(std::string name, WriteOptions options, OnDone done) = 0;
  using OnRun = std::function<void(Result<StartedRun>)>;
  virtual void run_job(std::string name, RunOptions options, OnRun done) = 0;

  // Answers how many are to end now, when that is committed; their ends follow as those of any run.
  // Conflict when none is under way.
  using OnCount = std::function<void(Result<std::uint32_t>)>;
  virtual void cancel_runs(CancelWish wish, OnCount done) = 0;

  // Every other replicated write; see write.h. New writes use this rather than a new method.
  virtual void submit(Write write, OnWritten done) = 0;

  virtual void restore(RestoreStep step, OnDone done) = 0;

  virtual bool is_leader() const = 0;
  virtual std::string leader_name() const = 0;  // "" when none is known.
};

}  // namespace dkron::state
