#include "core/state/owed/blocking_run.h"

#include <algorithm>
#include <utility>

#include "core/state/definitions/job_facts.h"
#include "core/state/history/run_index.h"
#include "core/state/owed/undone.h"
#include "core/state/reasons.h"
#include "core/state/runs/run_history.h"
#include "core/state/typed_rows.h"
#include "domain/model/rows.h"

namespace dkron::state {
namespace {

using store::LedgerRow;
using store::RunSummary;

constexpr Duration kShortestHang = minutes(1);

Result<Duration> last_success_length(const store::Reader& reader, const BlockingRun& run) {
  Duration length(0);
  if (!run.is_pipeline) {
    DK_ASSIGN(const auto runs, list_runs(reader, run.uid));
    for (const RunRecord& one : runs) {
      if (one.outcome == RunSummary::SUCCESS) length = one.length;
    }
    return length;
  }
  DK_TRY(scan_prefix<store::PipelineRun>(
      reader, pipelines_of(run.uid), [&length](std::string_view, const store::PipelineRun& one) {
        if (one.has_finished_at() && one.resumes() == 0 && has_succeeded(one))
          length =
              model::get_time(one.finished_at()) - Instant::from_unix_nanos(one.root().group());
        return true;
      }));
  return length;
}

Instant start_of_blocking_run(const BlockingRun& run) {
  return std::max(Instant::from_unix_nanos(run.id), run.started_at);
}

Result<Instant> read_hang_time(const store::Reader& reader, const BlockingRun& run) {
  constexpr Duration kLongestSuccess = hours(24 * 3'653);
  DK_ASSIGN(const Duration usual, last_success_length(reader, run));
  return start_of_blocking_run(run) +
         std::max(kShortestHang, 3 * std::clamp(usual, Duration(0), kLongestSuccess));
}

// Whether the time is owed already, or a user has marked or dismissed it.
Result<bool> is_listed_or_closed(const store::Reader& reader, std::uint64_t uid,
                                 std::int64_t time) {
  DK_ASSIGN(const auto listed, find_owed_from(reader, uid, OwedEntry::LATEST, time));
  DK_ASSIGN(const auto closures, read_message<store::OwedClosures>(reader, owed_closures_key(uid)));
  return listed || was_closed(closures, time, time);
}

// Completes `run`, which names the job and whether its pipeline runs count. Nullopt if no run has
// been in progress since `until`.
Result<std::optional<BlockingRun>> find_oldest_run(const store::Reader& reader, BlockingRun run,
                                                   std::int64_t until) {
  if (run.is_pipeline) {
    const std::string rows = active_runs_of(run.uid);
    DK_TRY(reader.scan(rows, store::keys::end_of(rows), [&](std::string_view key, auto) {
      run.id = static_cast<std::int64_t>(store::keys::read_u64(key.substr(rows.size())));
      return false;
    }));
  }
  // A backfill of the root alone has no pipeline run, but counts for max_active_runs too.
  const auto take_if_older = [&run](std::string_view, const store::OpenGroup& oldest) {
    if (run.id != 0 && run.id <= oldest.group()) return false;
    run.id = oldest.group();
    run.is_pipeline = false;
    return false;
  };
  DK_TRY(scan_prefix<store::OpenGroup>(reader, store::keys::groups_of(run.uid), take_if_older));
  if (run.id == 0 || run.id > until) return std::nullopt;
  return std::optional(std::move(run));
}

}  // namespace

Result<std::optional<BlockingRun>> find_blocking_run(const store::Reader& reader,
                                                     const store::JobState& job,
                                                     const OwedEntry& entry) {
  if (!has_trait(entry.reason(), kOverlaps)) return std::nullopt;
  BlockingRun run{job.name(), job.uid()};
  run.is_pipeline = entry.reason() == LedgerRow::ACTIVE_RUNS && !job.dependent_jobs().empty();
  if (!entry.step().empty()) run.job = entry.step();
  if (!entry.blocked_by_job().empty()) run.job = entry.blocked_by_job();
  if (run.job != job.name()) {
    DK_ASSIGN(const auto other,
              read_message<store::JobDefinition>(reader, store::keys::definition(run.job)));
    run.uid = other.uid();
  }
  const std::int64_t skipped_at = index_time(model::get_time(entry.changed_at()));
  DK_ASSIGN(auto named, find_oldest_run(reader, std::move(run), skipped_at));
  if (entry.reason() == LedgerRow::ACTIVE_RUNS || !entry.step().empty()) return named;
  // A time has one reason, so short runs of other jobs can hide that max_active_runs is reached.
  DK_ASSIGN(const auto definition,
            read_message<store::JobDefinition>(reader, store::keys::definition(job.name())));
  if (!is_at_active_limit(definition, job)) return named;
  const BlockingRun any_own{job.name(), job.uid(), 0, !job.dependent_jobs().empty()};
  DK_ASSIGN(auto own, find_oldest_run(reader, any_own, skipped_at));
  if (!own || !named || own->id == named->id) return own ? own : named;
  DK_ASSIGN(const Instant own_hangs_after, read_hang_time(reader, *own));
  DK_ASSIGN(const Instant named_hangs_after, read_hang_time(reader, *named));
  return own_hangs_after < named_hangs_after ? own : named;
}

// The history is read only once the first minute has passed.
Result<Instant> find_hang_time(const store::Reader& reader, const BlockingRun& run, Instant now) {
  const Instant earliest = start_of_blocking_run(run) + kShortestHang;
  return now <= earliest ? earliest : read_hang_time(reader, run);
}

Result<bool> is_hung(const store::Reader& reader, const BlockingRun& run, Instant now) {
  DK_ASSIGN(const Instant hangs_after, find_hang_time(reader, run, now));
  return now > hangs_after;
}

Result<std::optional<PendingSkip>> find_pending_skip(const store::Reader& reader,
                                                     const FoundJob& job, Instant now) {
  if (must_each_succeed(job.definition)) return std::nullopt;
  const std::uint64_t uid = job.state.uid();
  LedgerRow newest;
  DK_TRY(scan_prefix<LedgerRow>(reader, store::keys::ledger_of(uid),
                                [&newest](std::string_view, LedgerRow&& row) {
                                  newest = std::move(row);
                                  return false;
                                }));
  if (newest.group() != 0 || !has_trait(newest.reason(), kOverlaps)) return std::nullopt;
  OwedEntry entry = undone_times(newest);
  DK_ASSIGN(const auto run, find_blocking_run(reader, job.state, entry));
  // A pipeline run can hang after the success of its root.
  if (!run || (!run->is_pipeline && index_time(model::get_time(job.state.last_success())) >
                                        index_time(model::get_time(newest.recorded_at()))))
    return std::nullopt;
  DK_ASSIGN(const bool is_decided, is_listed_or_closed(reader, uid, entry.last()));
  if (is_decided) return std::nullopt;
  DK_ASSIGN(const Instant hangs_after, find_hang_time(reader, *run, now));
  return PendingSkip{std::move(entry), hangs_after};
}

}  // namespace dkron::state
