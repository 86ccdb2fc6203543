// Change: what applying the log changed, told to the rest of the program.
//
// The machine collects the Changes of an entry on the raft thread and hands them over once per
// entry, in order, before anybody learns the outcome of its command. The leader's scheduler and
// runner, the job index and the event stream live on nothing else. Plain values.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <variant>
#include <vector>

#include "core/state/definitions/job_facts.h"
#include "core/state/index/job_terms.h"
#include "domain/model/execution.h"
#include "domain/model/jobs/job.h"
#include "domain/model/news.h"
#include "domain/model/run_origin.h"
#include "store.pb.h"

namespace dkron::store {
class AclToken;
class NotificationEvent;
}  // namespace dkron::store

namespace dkron::state {

enum class Status : std::uint8_t { None, Success, Failed, PartiallyFailed };
std::string_view to_string(Status status);  // "" for None.
Status parse_status(std::string_view text);

struct JobFlags {
  Status status : 2 = Status::None;
  bool disabled : 1 = false;
  bool is_one_off : 1 = false;  // Its own schedule has only fixed times.
  bool has_gap : 1 = false;     // See runs/gaps.h.
  bool is_queued : 1 = false;
  bool has_overlapping_runs : 1 = false;
  bool has_hung_run : 1 = false;     // See owed/hung_runs.h.
  bool may_be_spent : 1 = false;     // See is_spent().
  bool has_parent : 1 = false;
  bool has_delete_after : 1 = false;
  bool has_expiry : 1 = false;
  bool has_pool : 1 = false;
  bool is_auto_disabled : 1 = false;
  bool is_blocked : 1 = false;
  bool has_failed_pipeline : 1 = false;
  bool has_children : 1 = false;
  bool is_overdue : 1 = false;
  bool waits_for_node : 1 = false;  // For over a minute.
  bool has_finish_by : 1 = false;
  bool is_deadline_at_risk : 1 = false;
  bool has_missed_deadline : 1 = false;
  bool is_held : 1 = false;
  bool has_processors : 1 = false;
  bool has_former_defaults : 1 = false;
  bool drops_setting : 1 = false;  // See Job::dropped_setting.
  bool has_webhook : 1 = false;  // Of its own, see notify/notifications.h.
  bool is_running : 1 = false;   // A run is in progress, or waits for its retry.
  bool owes : 1 = false;         // See owed/owed_rows.h.
  bool is_finishing_owed : 1 = false;
  bool has_unlisted_owed : 1 = false;
  // Its last failure, or its last missed time, has been finished, marked or dismissed.
  bool is_failure_settled : 1 = false;
  bool is_miss_settled : 1 = false;
  // Jobs that compete for the same capacity have the same lane; see runner::DueQueue.
  static constexpr std::uint32_t kLaneMask = 0xff'ffff;
  std::uint32_t lane : 24 = 0;
  friend bool operator==(const JobFlags&, const JobFlags&) = default;
};

// The scheduled times that a job owes, by cause. A count stops at its largest value.
struct OwedTimes {
  std::uint32_t failed = 0;  // Or canceled.
  std::uint32_t missed = 0;
  std::uint32_t uncertain = 0;  // They may have run.

  std::uint64_t total() const { return std::uint64_t{failed} + missed + uncertain; }
  friend bool operator==(const OwedTimes&, const OwedTimes&) = default;
};

// The part of a summary that is empty for a plain job that has never been due.
struct JobDetails {
  std::string displayname;
  Instant last_instant;  // Newest instant with an outcome.
  Instant last_success;
  Instant last_error;
  Instant last_missed;
  std::int64_t success_deadline_ns = 0;  // Since 1970; 0: none. See store::JobState.
  std::int64_t hold_end_ns = 0;          // Since 1970; 0: it has no hold that ends by itself.
  std::int32_t success_count = 0;
  std::int32_t error_count = 0;
  OwedTimes owed{};
  std::uint32_t last_gap = 0;       // See last_gap_of().
  std::uint32_t node_window_s = 0;  // See Job::node_window().
  friend bool operator==(const JobDetails&, const JobDetails&) = default;
};

// What lists, totals and the scheduler need to know about a job; at most 224 bytes.
struct JobSummary : JobFlags, JobDetails {
  std::uint64_t uid = 0;
  std::uint64_t version = 0;  // Grows with every change of the job or its state.
  std::uint64_t schedule_revision = 0;
  std::string name;
  Instant next;
  friend bool operator==(const JobSummary&, const JobSummary&) = default;
};

struct JobChanged {
  JobSummary summary;
  bool definition_changed = false;
  // Null unless the definition changed.
  std::shared_ptr<const Terms> terms{};
  std::shared_ptr<const std::string> definition_row{};
};

struct JobDeleted {
  std::uint64_t uid = 0;
  std::string name;
  std::uint64_t owed_times = 0;
};

// One target of a run may start its attempt now: the run is committed.
// A node that was chosen for a run, and the run journal that it had then. The run is only ever
// started by a node with that journal: one that lost its data may have run it before. 0: the node
// told of none.
struct RunTarget {
  std::string node;
  std::uint64_t journal = 0;
  friend auto operator<=>(const RunTarget&, const RunTarget&) = default;
};

struct AttemptOpened {
  std::shared_ptr<const model::Job> job;  // Its definition. Its state fields may be unset.
  std::int64_t group = 0;
  std::string node;
  std::uint32_t attempt = 1;
  std::uint64_t fence = 0;
  Instant scheduled_at;
  std::uint64_t journal = 0;  // See RunTarget.
  model::RunInputsPtr inputs{};
  bool is_first_order = false;  // No leader before can have ordered it.
  bool is_repetition = false;   // It has the due time of an earlier run.
  Instant started_at{};         // Not zero: an earlier leader recorded that it has started.
  model::RunOrigin origin{};
  std::string pool{};
  Instant admitted_at{};  // When the run was launched, or got its first slot for this target.
  model::PipelineContextPtr pipeline{};
  std::string canceled_by{};  // Not empty: it must not start, and is only followed to its end.
  bool gets_pipeline_time = false;

  // What the process receives as its scheduled time.
  Instant given_time() const { return gets_pipeline_time ? pipeline->scheduled_at : scheduled_at; }
};
Instant admission_time(const store::OpenGroup& group, const store::Target& target);
// Describes the target at `index` for a node that may already have the attempt.
AttemptOpened attempt_of(std::shared_ptr<const model::Job> job, const store::OpenGroup& group,
                         int index, model::RunInputsPtr inputs);

// An attempt waits for a slot. Published again when its job is edited.
struct AttemptWaiting {
  std::shared_ptr<const model::Job> job;
  std::shared_ptr<const store::OpenGroup> run;  // Its inputs are emptied.
  int index = 0;                                // Among the run's targets.
  std::vector<std::string> taken_nodes{};       // By runs that its concurrency policy excludes.
  JobFacts facts{};
};

// The attempt no longer waits. If it has a slot, an AttemptOpened follows.
struct WaitEnded {
  std::uint64_t uid = 0;
  std::int64_t group = 0;
  std::string node;
  bool run_complete = false;  // And no AttemptFinished will say so.
};

struct PoolChanged {
  store::Pool pool;
  bool is_deleted = false;
};

// Another node has it now: an AttemptOpened follows.
struct AttemptMoved {
  std::uint64_t uid = 0;
  std::int64_t group = 0;
  std::string node;  // That never got it.
  std::uint32_t attempt = 1;
};

// Its node is to end an open attempt early; the end comes as ever.
struct CancelOrdered {
  std::uint64_t uid = 0;
  std::string job_name;
  std::int64_t group = 0;
  std::string node;
  std::uint32_t attempt = 1;
  std::string by;
};

// An open attempt lasts long enough to be shown; see StartedCommand.
struct AttemptStarted {
  std::uint64_t uid = 0;
  model::Execution execution;
};

// The run lasts longer on a node than its job expects; told once.
struct RunTooLong {
  std::uint64_t uid = 0;
  model::Execution execution;
};

struct RetryScheduled {
  std::uint64_t uid = 0;
  std::int64_t group = 0;
  std::string node;
  std::uint32_t attempt = 2;
  Instant due;
  Duration pause{0};       // Before `due`.
  bool elsewhere = false;  // On another node than the attempt before, if there is one.
};

struct AttemptFinished {
  std::uint64_t uid = 0;
  model::Execution execution;  // Without the output.
  bool run_complete = false;   // No target is open and no retry waits.
  // Was told before: as lost and failed, and this is its real end; or with a retry, which was
  // canceled.
  bool was_told = false;
  bool has_retry = false;    // Another attempt of its node follows.
  bool is_recovery = false;  // The job's first success behind a failure.
  // The ephemeral job that this end has deleted; the execution has its output then.
  std::shared_ptr<const model::Job> last_of{};
  std::uint32_t earlier_failures = 0;  // The job's consecutive_failures before this run.
  bool was_waiting = false;            // It was dropped before it got a slot.
  bool is_too_short = false;           // It succeeded within its job's too_short_under.
};

// An attempt has outlived its job, or such an attempt has ended.
struct DeletedRunChanged {
  store::DeletedRun run;
  bool is_open = false;
};

struct FollowUpOpened {
  store::FollowUp follow_up;
};

struct InstantsSkipped {
  std::uint64_t uid = 0;
  std::string job_name;
  store::LedgerRow::Reason reason = store::LedgerRow::NONE;
  std::uint32_t count = 0;
  Instant first;  // The oldest and the newest one; zero for a run that has no due time.
  Instant last;
};

// The job reached its failure limit.
struct JobAutoDisabled {
  std::uint64_t uid = 0;
  std::string job_name;
  std::string reason;
  Instant at;
};

// The job has not succeeded within its expect_success_within. Published once until it succeeds.
struct SuccessOverdue {
  std::uint64_t uid = 0;
  std::string job_name;
  Duration within{0};
  Instant deadline;
  Instant last_success;
};

// Something that people must be notified of, and that no other change describes.
struct Alert {
  model::News news = model::News::Finding;
  std::uint64_t uid = 0;  // 0: it concerns the cluster.
  std::string job_name{};
  Instant at{};
  Instant scheduled_at{};
  std::string reason{};  // The cause by which a digest groups it, or the code of a finding.
  std::string text{};
  std::string page{};  // Its address in the web UI, after the "#".
  std::string node{};  // Of a finding.
};

// An event that the outbox does not keep, so the present leader sends it from memory.
struct NotificationRaised {
  std::shared_ptr<const store::NotificationEvent> event;
};

// A notification was queued, or a user has retried or discarded it.
struct OutboxChanged {
  std::uint64_t id = 0;
};

// A backfill has started, launched or finished a run, or ended.
struct BackfillChanged {
  std::uint64_t uid = 0;
  bool has_pending = false;  // Times remain to be launched.
};

struct PauseChanged {
  bool paused = false;
};

// The scheduler was paused or resumed.
struct SchedulerChanged {
  store::SchedulerState state;
};

// A node was drained or undrained.
struct DrainChanged {
  store::DrainedNodes nodes;  // All that are drained now.
};

struct RegionsChanged {
  store::Regions regions;
};

struct ClusterVersionRaised {
  std::uint64_t version = 0;
};

// A token was saved or deleted.
struct TokenChanged {
  std::string accessor;
  std::shared_ptr<const store::AclToken> token;  // Null: deleted.
  std::uint64_t bootstraps = 0;                  // Of the cluster so far.
};

// A policy was saved or deleted.
struct PolicyChanged {
  std::string name;
  std::string rules;  // Empty: deleted.
  bool has_safe_defaults = false;
};

// A secret was saved or deleted.
struct SecretChanged {
  std::string name;
  std::string row;  // A store::Secret, so the value is encrypted. Empty: deleted.
};

// A row of the node registry was saved or deleted; see nodes/registry.h.
struct RegistryChanged {
  std::string key;
  std::string row;  // Empty: deleted.
};

// The servers that a recovery excluded have decided the job's scheduled times up to `until`.
struct LaunchesReported {
  std::uint64_t uid = 0;
  Instant until;
};

// A pipeline run has finished, or a user has changed it.
struct PipelineChanged {
  enum class Event : std::uint8_t { Succeeded, Failed, Resumed, Canceled };
  std::string job_name;  // Of its root.
  std::int64_t group = 0;
  Event event = Event::Succeeded;
};

// A scheduled time has begun to wait for the jobs that its job needs.
struct NeedsAwaited {
  std::uint64_t uid = 0;
};

// A snapshot replaced everything: read the store anew.
struct StateReplaced {};

using Change =
    std::variant<JobChanged, JobDeleted, AttemptOpened, AttemptMoved, AttemptStarted, CancelOrdered,
                 RunTooLong, RetryScheduled, AttemptFinished, DeletedRunChanged, FollowUpOpened,
                 InstantsSkipped, JobAutoDisabled, SuccessOverdue, BackfillChanged, PauseChanged,
                 SchedulerChanged, DrainChanged, ClusterVersionRaised, TokenChanged, PolicyChanged,
                 SecretChanged, RegistryChanged, RegionsChanged, AttemptWaiting, WaitEnded,
                 PoolChanged, LaunchesReported, PipelineChanged, Alert, NotificationRaised,
                 OutboxChanged, NeedsAwaited, StateReplaced>;
using Changes = std::vector<Change>;

// Passes the change to the subscriber's on_change(), if it has an overload for that kind.
template <class Subscriber, class Kind>
void notify(Subscriber& subscriber, const Kind& change) {
  if constexpr (requires { subscriber.on_change(change); }) subscriber.on_change(change);
}
template <class Subscriber>
void notify(Subscriber& subscriber, const Change& change) {
  std::visit([&subscriber](const auto& kind) { notify(subscriber, kind); }, change);
}

// Sets the fields that follow from the definition alone.
void summarize_definition(const store::JobDefinition& definition, JobSummary* summary);
OwedTimes owed_times_of(const store::JobState& state);
void summarize_state(const store::JobState& state, JobSummary* summary);
JobSummary summarize(const store::JobDefinition& definition, const store::JobState& state);

}  // namespace dkron::state
