#include "core/state/owed/hung_runs.h"

#include <algorithm>
#include <utility>

#include "core/state/owed/rules.h"
#include "core/state/reasons.h"
#include "core/state/runs/start_run.h"
#include "core/state/start/policy.h"
#include "core/state/typed_rows.h"
#include "core/state/views.h"
#include "domain/model/rows.h"

namespace dkron::state {
namespace {

// Only a job's oldest runs are read. Those after them are not the first to hang.
constexpr int kReviewedRunsLimit = 256;
// For what the job's own rows do not show: the end of a wait for a slot, or a new holder of a key.
constexpr Duration kReviewPollInterval = seconds(30);

// Waits for a slot and earlier attempts do not count. Nullopt if no attempt is running.
std::optional<Instant> find_running_since(const store::OpenGroup& run) {
  std::optional<Instant> since;
  for (const store::Target& target : run.targets()) {
    if (target.phase() != store::Target::OPEN) continue;
    const Instant start =
        std::max(admission_time(run, target), model::get_time(target.started_at()));
    since = std::min(since.value_or(start), start);
  }
  return since;
}

// Of the runs after which another has begun, the one that has been running longest. Backfills have
// a pace of their own.
Result<std::optional<BlockingRun>> find_overtaken_run(const store::Reader& reader,
                                                      const store::JobState& job) {
  std::optional<BlockingRun> longest;
  std::optional<BlockingRun> previous;
  const auto take_previous = [&] {
    if (previous && (!longest || previous->started_at < longest->started_at)) longest = previous;
  };
  int count = 0;
  const auto visit = [&](std::string_view, const store::OpenGroup& run) {
    if (run.kind() != store::OpenGroup::BACKFILL) {
      take_previous();
      previous.reset();
      if (const auto since = find_running_since(run))
        previous = BlockingRun{job.name(), job.uid(), run.group(), false, *since};
    }
    return ++count < kReviewedRunsLimit;
  };
  DK_TRY(scan_prefix<store::OpenGroup>(reader, store::keys::groups_of(job.uid()), visit));
  if (previous && job.status_group() > previous->id) take_previous();
  return longest;
}

Result<std::optional<BlockingRun>> find_key_holder(const store::Reader& reader,
                                                   const Taken& taken) {
  std::optional<Holder> holder = taken.everywhere;
  for (const auto& [node, other] : taken.nodes) {
    if (!holder || other.group < holder->group) holder = other;
  }
  if (!holder || holder->job_name.empty() || holder->is_backfill) return std::nullopt;
  DK_ASSIGN(const auto other,
            read_message<store::JobDefinition>(reader, store::keys::definition(holder->job_name)));
  DK_ASSIGN(const auto run,
            find_message<store::OpenGroup>(reader, store::keys::group(other.uid(), holder->group)));
  // The run of a deleted job has no row.
  const auto since = run ? find_running_since(*run) : std::optional(Instant());
  if (!since) return std::nullopt;
  return BlockingRun{holder->job_name, other.uid(), holder->group, false, *since};
}

void review_again_by(Instant time, RunReview* review) {
  review->again_at = std::min(review->again_at.value_or(time), time);
}

Result<void> judge_blocking_run(const store::Reader& reader, BlockingRun run, Instant now,
                                RunReview* review) {
  DK_ASSIGN(const Instant hangs_after, find_hang_time(reader, run, now));
  if (now > hangs_after) {
    review->hung = std::move(run);
  } else {
    review_again_by(hangs_after, review);
  }
  return {};
}

Result<RunReview> review_overlap(const store::Reader& reader, const store::JobState& job,
                                 Instant now) {
  RunReview review;
  DK_ASSIGN(auto run, find_overtaken_run(reader, job));
  if (run) DK_TRY(judge_blocking_run(reader, std::move(*run), now, &review));
  if (!run && job.open_groups() > 1) review.again_at = now + kReviewPollInterval;
  return review;
}

Result<RunReview> review_key_wait(const store::Reader& reader, const FoundJob& job, Instant now) {
  RunReview review{.again_at = now + kReviewPollInterval};
  const StartRequest request{RunKind::Queued, model::get_time(job.state.queued_instant()), now};
  DK_ASSIGN(const auto facts, read_start_facts(reader, job.definition, job.state, request));
  if (job.state.has_queued_instant()) {
    const store::LedgerRow::Reason reason = may_start(facts, request).reason;
    if (is_past_deadline(reason)) return RunReview{.expiry = reason};
    if (const auto deadline = find_deadline(facts, request); deadline && *deadline >= now)
      review_again_by(*deadline, &review);
  }
  DK_ASSIGN(auto run, find_key_holder(reader, facts.rivals.taken));
  if (run) DK_TRY(judge_blocking_run(reader, std::move(*run), now, &review));
  return review;
}

}  // namespace

Result<RunReview> review_runs(const store::Reader& reader, const FoundJob& job, Instant now) {
  DK_ASSIGN(const auto cluster, read_cluster(reader));
  if (cluster_version_of(cluster) < kSafeDefaultsVersion) return RunReview();
  const Concurrency policy = concurrency_of(job.definition);
  if (policy == Concurrency::Allow) return review_overlap(reader, job.state, now);
  const bool waits_for_key = policy == Concurrency::Forbid && job.state.is_queued() &&
                             !job.definition.concurrency_key().empty();
  return waits_for_key ? review_key_wait(reader, job, now) : RunReview();
}

Result<Outcome> apply_review_runs(Txn& txn, const store::ReviewRunsCommand& command) {
  DK_ASSIGN(auto job, txn.find_job(command.uid()));
  if (!job) return refuse(ErrorCode::NotFound, "the job was deleted");
  const Instant now = model::get_time(command.now());
  DK_ASSIGN(const RunReview review, review_runs(txn.batch(), *job, now));
  if (!review.changes(job->state)) return Outcome{};
  job->state.set_has_hung_run(review.hung.has_value());
  if (review.expiry != store::LedgerRow::NONE)
    DK_TRY(drop_queued_time(txn, review.expiry, now, &job->state));
  txn.put_state(job->definition, &job->state);
  return Outcome{};
}

}  // namespace dkron::state
