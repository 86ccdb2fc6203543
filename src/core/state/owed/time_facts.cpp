#include "core/state/owed/time_facts.h"

#include <map>
#include <utility>
#include <vector>

#include "backfill.pb.h"
#include "core/state/backfill/backfill_rows.h"
#include "core/state/history/run_index.h"
#include "core/state/pipelines/pipeline.h"
#include "core/state/runs/ledger_notes.h"
#include "core/state/runs/run_outcome.h"
#include "core/state/runs/scheduled_time.h"
#include "core/state/typed_rows.h"
#include "core/state/views.h"
#include "lib/base/assert.h"

namespace dkron::state {
namespace {

// Stands for a decision whose record has no date.
constexpr std::int64_t kUndated = 1;

// Of the job itself, whatever has become of its steps.
Result<std::int64_t> find_latest_success(const store::Reader& reader, std::uint64_t uid,
                                         Instant time) {
  DK_ASSIGN(const auto backfilled,
            read_message<store::BackfilledRun>(reader, store::keys::backfilled(uid, time)));
  DK_ASSIGN(const auto reported,
            read_message<store::ReportedTime>(reader, reported_time_key(uid, time)));
  std::int64_t latest = std::max(backfilled.result() == "success" ? backfilled.group() : 0,
                                 reported.result() == "success" ? reported.group() : 0);
  std::map<std::int64_t, std::vector<store::Execution>> runs;
  DK_TRY(scan_rows<store::Execution>(reader, store::keys::executions_from(uid, index_time(time)),
                                     store::keys::end_of(store::keys::executions_of(uid)),
                                     [&](std::string_view, store::Execution&& row) {
                                       if (scheduled_time_of(row) != time) return true;
                                       auto& attempts = runs[row.group()];
                                       attempts.push_back(std::move(row));
                                       return true;
                                     }));
  for (auto& [group, attempts] : runs) {
    DK_ASSIGN(const auto open, reader.get(store::keys::group(uid, group)));
    if (!open && outcome_of(finished_run_of(std::move(attempts))) == store::RunSummary::SUCCESS)
      latest = std::max(latest, group);
  }
  return latest;
}

Result<std::int64_t> read_decision(const store::Reader& reader, const store::JobState& job,
                                   Instant time) {
  const std::uint64_t uid = job.uid();
  DK_ASSIGN(const auto closures, read_message<store::OwedClosures>(reader, owed_closures_key(uid)));
  if (const std::int64_t decided_at = find_decision(closures, index_time(time))) return decided_at;
  // These two rows outlive the closures.
  DK_ASSIGN(const auto claim,
            read_message<store::PipelineTime>(reader, pipeline_time_key(uid, time)));
  if (claim.is_claimed() && job.dependent_jobs().empty()) return claim.group();
  DK_ASSIGN(const auto notes, read_ledger_notes(reader, uid));
  return find_dismissal(notes, time, time) != nullptr ? kUndated : 0;
}

}  // namespace

std::int64_t find_decision(const store::OwedClosures& closures, std::int64_t time) {
  const auto has_time = [time](const auto& range) {
    return range.first() <= time && time <= range.last();
  };
  std::int64_t latest = 0;
  for (const auto& closure : closures.list()) {
    if (closure.ranges().empty() ? has_time(closure)
                                 : std::ranges::any_of(closure.ranges(), has_time))
      latest = std::max(latest, index_time(model::get_time(closure.at())));
  }
  return latest;
}

Result<bool> is_later_repeat(const store::Reader& reader, const OwedEntry& entry,
                             std::int64_t run) {
  const std::int64_t since = entry.pipeline_run() != 0 ? entry.pipeline_run()
                             : entry.run() != 0 ? entry.run()
                                                : index_time(model::get_time(entry.changed_at()));
  if (!entry.is_separate() || since <= run) return false;
  DK_ASSIGN(const auto cluster, read_cluster(reader));
  return cluster_version_of(cluster) >= kSafeDefaultsVersion;
}

Result<TimeFacts> read_time_facts(const store::Reader& reader, const store::JobState& job,
                                  const OwedEntry& entry) {
  DK_ASSERT(entry.first() == entry.last() && (entry.run() != 0 || entry.pipeline_run() != 0));
  const Instant time = Instant::from_unix_nanos(entry.last());
  TimeFacts facts{std::max(entry.run(), entry.pipeline_run()), entry.attempt().is_backfill()};
  if (entry.pipeline_run() != 0) {
    DK_ASSIGN(const auto own,
              read_message<store::PipelineRun>(
                  reader, pipeline_key(pipeline_root(job.uid(), entry.pipeline_run()))));
    // A user has taken the run up again, or has marked only one of its steps.
    if (own.revision() > 0) return facts;
    facts.is_repeat = own.is_backfill() || own.is_manual();
  } else if (job.dependent_jobs().empty() || entry.is_root_only()) {
    DK_ASSIGN(facts.success_at, find_latest_success(reader, job.uid(), time));
  } else {
    DK_ASSIGN(const auto whole, find_pipeline_at(reader, job.uid(), time));
    if (whole && whole->graph_id() != 0 && has_succeeded(*whole))
      facts.success_at = whole->root().group();
  }
  DK_ASSIGN(facts.decided_at, read_decision(reader, job, time));
  return facts;
}

}  // namespace dkron::state
