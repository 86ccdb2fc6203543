// The question "may this run start?", and the facts that decide it. policy.h has the answer.
//
// read_start_facts() reads the disk: worker threads and the Raft thread only.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "core/state/definitions/job_facts.h"
#include "core/state/features.h"
#include "core/state/start/rivals.h"

namespace dkron::state {

// Of one job that needs slots, because an edit or a cancellation visits them all.
inline constexpr std::uint32_t kWaitingJobRunsLimit = 5'000;
// Ordinary waits stop counting against `skip` and the default window; see JobFacts::excuses_waits.
inline constexpr ClusterVersion kExcusedWaitsVersion = 11;
// A step of the clock no longer changes the order of a queue; see ticket_of().
inline constexpr ClusterVersion kQueueOrderVersion = 11;
// Canceling the runs of a job ends its queued runs too.
inline constexpr ClusterVersion kDequeueVersion = 11;
// The times of a pause queue for their concurrency key.
inline constexpr ClusterVersion kQueuedAfterPauseVersion = 11;
// A takeover bars the further steps of a pipeline run; see pipelines/lost_region.h.
inline constexpr ClusterVersion kUnreportedStepsVersion = 11;

enum class RunKind : std::uint8_t {
  Scheduled,
  Queued,     // A scheduled time that has waited behind another run.
  Dependent,  // Triggered by a parent or by a resume. It may have been queued too.
  Resumed,    // A step for which a user asks. If it is accepted, it is triggered as Dependent.
  Manual,
  Retry,
  Backfill,
  BackfillStep,
};

// Why a run that has not started is no longer wanted.
enum class Withdrawal : std::uint8_t { None, Replaced, Edited, BackfillCanceled, PipelineCanceled };

// Whether the jobs in `needs` have succeeded for a time. Overdue: not within max_wait.
enum class NeedsState : std::uint8_t { Met, Unmet, Overdue };

struct StartRequest {
  RunKind kind = RunKind::Scheduled;
  Instant time{};  // The scheduled time, or else when the run was requested.
  Instant now{};
  std::optional<Instant> waiting_since{};  // Set if it was launched, and waits for a slot.
  bool has_started = false;                // On another of its nodes.
  Withdrawal withdrawal = Withdrawal::None;
  bool is_awaited = false;     // A regular run is queued behind this backfill run.
  bool is_recalled = false;    // The servers that a recovery lost had launched it.
  bool is_unreported = false;  // They may have launched this step; see pipelines/lost_region.h.
  bool was_passed = false;     // The lost servers had launched a step that waits for this one.
  bool ignores_rivals = false;
  bool is_catching_up = false;          // It would rather wait for a rival than be skipped.
  bool is_at_parallel_limit = false;    // Of its backfill.
  std::uint64_t turn_ticket = 0;        // Set if it was queued, and its turn has come.
  std::optional<Instant> queued_at{};   // Of such a turn, if the run has no scheduled time.
  std::optional<Holder> node_holder{};  // See avoid_taken_nodes(). A preview may not know it.
  bool is_behind_earlier_run = false;   // An earlier pipeline run must pass this step first.
  NeedsState needs = NeedsState::Met;
  bool has_awaited_needs = false;  // It is a waiting time that has not got its turn.
  // For a run without a scheduled time: from when on lost servers could have started it, if at all.
  std::optional<Instant> startable_at{};
  // For a further attempt, or one that waits for a slot. They must outlive the request.
  const store::OpenGroup* open_run = nullptr;
  const store::Target* target = nullptr;
};

// A time in which nothing could start. It has no end while it lasts.
struct Standstill {
  Instant since;
  std::optional<Instant> until{};
};

struct SchedulerFacts {
  bool is_paused = false;
  std::optional<Instant> recovery_pause_since{};
  Instant skipped_until{};   // See skip_limit().
  Instant takeover_until{};  // See takeover_limit().
  // Set if a resume has moved that limit to the end of this pause.
  std::optional<Instant> unreported_pause_since{};
  Instant resumed_at{};  // The end of the latest pause, unless that is in the future.
};
SchedulerFacts facts_of(const store::SchedulerState& scheduler, Instant now);

struct StartFacts {
  ClusterVersion version = kMaxClusterVersion;
  SchedulerFacts scheduler{};
  JobFacts job{};
  Rivals rivals{};              // A run that waits for a slot has none: it already counts.
  bool is_pool_paused = false;  // Set by whoever asks for a run that waits for a slot.
  // Pauses and outages, which may overlap. Only needed if excuses_wait().
  std::vector<Standstill> standstills{};
  Instant doubtful_until{};  // See find_doubt_end(). Only read if the request can be that old.
  Instant recovered_at{};    // Set with it.
};

// Whether lost servers may have started the run; see doubt.h.
bool is_in_doubt(const StartFacts& facts, const StartRequest& request);

// Whether only pauses and outages count against the deadline of the run.
bool excuses_wait(const StartFacts& facts, const StartRequest& request);
// How much of the time since the run was due counts against its deadline.
Duration counted_delay(const StartFacts& facts, const StartRequest& request);
void add_pauses(const store::SchedulerState& scheduler, StartFacts* facts);
Result<void> add_outages(const store::Reader& reader, StartFacts* facts);
void add_pool_pause(const store::Pool& pool, StartFacts* facts);

// `state` may be newer than the job's row. Rivals are read only if they matter to the request.
Result<StartFacts> read_start_facts(const store::Reader& reader,
                                    const store::JobDefinition& definition,
                                    const store::JobState& state, const StartRequest& request);

// The place of the run in the queue: that of its time, but after every run that came before it,
// whatever the clock has done since.
std::uint64_t ticket_of(const StartFacts& facts, const StartRequest& request);
// The run that has to finish first: one in progress, or else one that is ahead in the queue.
std::optional<Holder> find_holder(const StartFacts& facts, const StartRequest& request);
// Whether an earlier run has its turn, and its launch decides what is left for this one.
bool awaits_earlier_turn(const StartFacts& facts, const StartRequest& request);

}  // namespace dkron::state
