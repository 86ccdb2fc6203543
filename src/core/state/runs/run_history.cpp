#include "core/state/runs/run_history.h"

#include <algorithm>
#include <map>
#include <string>
#include <utility>

#include "core/state/reasons.h"
#include "core/state/runs/open_run.h"
#include "core/state/runs/run_outcome.h"
#include "core/state/typed_rows.h"
#include "domain/model/rows.h"
#include "lib/base/assert.h"
#include "lib/base/try.h"
#include "storage/store/keys.h"

namespace dkron::state {
namespace {

using RunRecords = std::map<std::int64_t, RunRecord>;

template <class Row>
RunRecord& record_for(const Row& row, bool is_backfill, RunRecords* runs) {
  const RunRecord first{.group = row.group(), .root_group = row.group()};
  RunRecord& run = runs->try_emplace(row.group(), first).first->second;
  if (row.has_scheduled_at() && !is_backfill) {
    (row.repeats().empty() ? run.scheduled_at : run.repeated_time) =
        model::get_time(row.scheduled_at());
  }
  return run;
}

void merge_attempt(const store::Execution& row, RunRecord* run) {
  if (row.root_group() != 0) run->root_group = row.root_group();
  if (!row.node().empty()) run->has_node = true;
  if (!row.node().empty() && !row.never_started())
    run->work = std::max(run->work, row.lost() ? Work::Unknown : Work::Started);
  if (row.lost()) return;
  const Instant launched_at = Instant::from_unix_nanos(row.group());
  run->length = std::max(run->length, model::get_time(row.finished_at()) - launched_at);
}

Duration running_time_of(const std::vector<store::Execution>& attempts) {
  DK_ASSERT(!attempts.empty());
  std::vector<std::pair<Instant, Instant>> periods;
  for (const store::Execution& row : attempts) {
    if (!row.node().empty() && !row.never_started() && !row.lost())
      periods.emplace_back(model::get_time(row.started_at()), model::get_time(row.finished_at()));
  }
  std::ranges::sort(periods);
  Duration total{0};
  Instant counted_until = Instant::from_unix_nanos(attempts.front().group());
  for (const auto& [start, end] : periods) {
    if (end <= std::max(start, counted_until)) continue;
    total += end - std::max(start, counted_until);
    counted_until = end;
  }
  return total;
}

// The executions of one run are adjacent, so only those are in memory.
Result<void> merge_executions(const store::Reader& reader, std::uint64_t uid,
                              std::int64_t first_group, RunRecords* runs) {
  std::vector<store::Execution> attempts;
  const auto close_run = [&] {
    if (attempts.empty()) return;
    RunRecord& run = runs->at(attempts.front().group());
    run.running_time = running_time_of(attempts);
    const store::OpenGroup finished = finished_run_of(std::exchange(attempts, {}));
    run.outcome = outcome_of(finished);
    run.http_error = http_error_of(finished);
  };
  DK_TRY(scan_rows<store::Execution>(
      reader, store::keys::executions_from(uid, first_group),
      store::keys::end_of(store::keys::executions_of(uid)),
      [&](std::string_view, store::Execution&& row) {
        if (!attempts.empty() && attempts.front().group() != row.group()) close_run();
        merge_attempt(row, &record_for(row, row.is_backfill(), runs));
        row.clear_inputs();
        attempts.push_back(std::move(row));
        return true;
      }));
  close_run();
  return {};
}

void merge_open_run(const store::OpenGroup& row, RunRecords* runs) {
  RunRecord& run = record_for(row, row.kind() == store::OpenGroup::BACKFILL, runs);
  if (row.has_root()) run.root_group = row.root().group();
  run.has_node = true;
  run.work = Work::Started;
  run.outcome = outcome_of(row);
}

}  // namespace

Work work_of(const store::NoStart& mark) {
  return mark.lost_attempts() > 0 ? Work::Unknown : Work::NotStarted;
}

Work work_of(const store::LedgerRow& row) {
  if (row.group() != 0) return row.has_no_start() ? work_of(row.no_start()) : Work::Started;
  return may_have_run(row.reason()) ? Work::Unknown : Work::NotStarted;
}

bool RunRecord::is_in_progress() const {
  return outcome == store::RunSummary::RUNNING || outcome == store::RunSummary::WAITING;
}

std::string_view RunRecord::result() const {
  return result_name(outcome);
}

Result<std::vector<RunRecord>> list_runs(const store::Reader& reader, std::uint64_t uid,
                                         std::int64_t first_group) {
  // Open runs are read first, so that a reader of the live store cannot miss one that ends now.
  std::vector<store::OpenGroup> open;
  DK_TRY(scan_prefix<store::OpenGroup>(reader, store::keys::groups_of(uid),
                                       [&](std::string_view, store::OpenGroup&& row) {
                                         row.clear_inputs();
                                         if (row.group() >= first_group)
                                           open.push_back(std::move(row));
                                         return true;
                                       }));
  RunRecords runs;
  DK_TRY(merge_executions(reader, uid, first_group, &runs));
  for (const store::OpenGroup& row : open) merge_open_run(row, &runs);
  std::vector<RunRecord> list;
  list.reserve(runs.size());
  for (const auto& [group, run] : runs) list.push_back(run);
  return list;
}

}  // namespace dkron::state
