// Writing and trimming the run index.
#include <algorithm>
#include <functional>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "core/state/history/rules.h"
#include "core/state/machine.h"
#include "core/state/runs/late_outcome.h"
#include "core/state/runs/open_run.h"
#include "core/state/runs/rules.h"
#include "core/state/runs/run_history.h"
#include "core/state/runs/run_outcome.h"
#include "domain/model/rows.h"

namespace dkron::state {
namespace {

constexpr ClusterVersion kCorrectedLengthVersion = 11;

// The size of each series. These limits are part of the replicated semantics.
constexpr std::uint64_t kSeriesBytesPerJob = 8'192;
constexpr std::uint64_t kSeriesMinimumBytes = std::uint64_t{32} << 20;
constexpr std::uint64_t kSeriesMaximumBytes = std::uint64_t{1} << 30;
// An entry erases at most this many more rows of a series than it adds.
constexpr std::size_t kIndexRowsTrimmedAtOnce = 64;

using IndexSeries = store::RunIndexState::Series;

std::string key_before_second(int series, std::int64_t second) {
  return run_index_key(series, second * kSecondNs - 1);
}

void raise_complete_since(std::int64_t time, store::RunIndexState* index) {
  while (index->series_size() < kRunSeriesCount) index->add_series();
  for (IndexSeries& series : *index->mutable_series())
    series.set_complete_since(std::max(series.complete_since(), time));
}

// The attempts of the new runs and of open ones. It stops at the first attempt of any other run.
Result<std::uint64_t> count_current_attempts(Txn& txn,
                                             const std::vector<Txn::IndexedRun>& new_runs) {
  std::set<std::pair<std::uint64_t, std::int64_t>> open;
  DK_TRY(scan_prefix<store::OpenGroup>(txn.batch(), "g/", [&open](auto, const auto& run) {
    open.emplace(run.uid(), run.group());
    return true;
  }));
  std::set<std::int64_t> new_groups;
  for (const Txn::IndexedRun& run : new_runs) new_groups.insert(run.time);
  std::uint64_t count = 0;
  DK_TRY(scan_prefix<store::Execution>(txn.batch(), "x/", [&](auto key, const auto& row) {
    const std::uint64_t uid = store::keys::read_u64(key.substr(store::keys::kKindBytes));
    const bool is_current = open.contains({uid, row.group()}) || new_groups.contains(row.group());
    if (is_current) ++count;
    return is_current;
  }));
  return count;
}

// A new index is complete unless the statistics count results that it will never have.
Result<store::RunIndexState> open_run_index(Txn& txn, const std::vector<Txn::IndexedRun>& new_runs,
                                            std::int64_t now) {
  constexpr ClusterVersion kCountedAttemptsVersion = 11;
  DK_ASSIGN(auto index, txn.read<store::RunIndexState>(kRunIndexKey));
  if (index.series_size() == kRunSeriesCount) return index;
  DK_ASSIGN(const auto days, list_messages<store::DailyStatistics>(txn.batch(), "d/"));
  std::uint64_t results = 0;
  for (const auto& day : days) results += day.success_count() + day.failed_count();
  DK_ASSIGN(const ClusterVersion version, txn.cluster_version());
  DK_ASSIGN(const std::uint64_t attempts,
            version >= kCountedAttemptsVersion ? count_current_attempts(txn, new_runs) : 0);
  raise_complete_since(results > std::max(attempts, new_runs.size()) ? now + 1 : 0, &index);
  return index;
}

// The store scans only from the newest row to the oldest, so this probes in growing steps.
Result<void> skip_empty_seconds(Txn& txn, int number, IndexSeries* series) {
  for (std::int64_t step = 1; series->oldest_second() <= kLastIndexTime / kSecondNs;) {
    const std::int64_t end =
        std::min(series->oldest_second() + step, kLastIndexTime / kSecondNs + 1);
    DK_ASSIGN(const bool is_filled, has_rows(txn.batch(), key_before_second(number, end),
                                             key_before_second(number, series->oldest_second())));
    if (is_filled && step == 1) return {};
    if (!is_filled) series->set_oldest_second(end);
    step = is_filled ? step / 2 : step * 2;
  }
  series->set_size_bytes(0);
  return {};
}

Result<void> trim_series(Txn& txn, int number, std::uint64_t limit_bytes, std::int64_t now,
                         std::size_t budget, IndexSeries* series) {
  const std::int64_t first_kept = (now - kLedgerAgeLimit.count()) / kSecondNs;
  while (budget > 0 && series->size_bytes() > 0 &&
         (series->size_bytes() > limit_bytes || series->oldest_second() < first_kept)) {
    const std::int64_t second = series->oldest_second();
    std::vector<std::string> keys;
    std::uint64_t bytes = 0;
    DK_TRY(txn.batch().scan(key_before_second(number, second + 1),
                            key_before_second(number, second),
                            [&](std::string_view key, std::string_view value) {
                              keys.emplace_back(key);
                              bytes += key.size() + value.size();
                              return --budget > 0;
                            }));
    for (const std::string& key : keys) txn.batch().erase(key);
    series->set_size_bytes(series->size_bytes() - std::min(bytes, series->size_bytes()));
    series->set_complete_since(std::max(series->complete_since(), (second + 1) * kSecondNs));
    if (budget > 0) DK_TRY(skip_empty_seconds(txn, number, series));
  }
  return {};
}

// For a run that was recorded as failed. Its summary stays in its series.
Result<void> edit_indexed_run(Txn& txn, std::uint64_t uid, std::int64_t group,
                              const std::function<void(store::RunSummary&)>& edit) {
  DK_TRY(write_run_index(txn));
  const std::int64_t time = index_time(Instant::from_unix_nanos(group));
  std::map<std::string, store::RunSummaries> corrected;
  std::map<int, std::uint64_t> growth;  // By series.
  for (const int series : {kProblemRuns, kLongRuns}) {
    DK_TRY(scan_rows<store::RunSummaries>(
        txn.batch(), key_before_second(series, time / kSecondNs + 1),
        run_index_key(series, time - 1), [&](std::string_view key, store::RunSummaries row) {
          for (store::RunSummary& run : *row.mutable_list()) {
            if (run.uid() != uid || run.time() != time || run.count() != 0) continue;
            const std::size_t before = row.ByteSizeLong();
            edit(run);
            if (row.ByteSizeLong() != before) growth[series] += row.ByteSizeLong() - before;
            corrected.emplace(key, row);
          }
          return corrected.empty();
        }));
  }
  for (const auto& [key, row] : corrected) txn.put(key, row);
  for (const auto& [number, bytes] : growth) {
    DK_ASSIGN(auto index, txn.read<store::RunIndexState>(kRunIndexKey));
    if (number >= index.series_size()) continue;
    index.mutable_series(number)->set_size_bytes(index.series(number).size_bytes() + bytes);
    txn.put(kRunIndexKey, index);
  }
  return {};
}

}  // namespace

void index_run(Txn& txn, store::RunSummary summary) {
  Txn::IndexedRun run{series_of(summary), summary.time(), summary.length_ns(), {}};
  store::RunSummaries row;
  *row.add_list() = std::move(summary);
  run.bytes = row.SerializeAsString();
  txn.indexed_runs().push_back(std::move(run));
}

Result<void> index_times(Txn& txn, std::uint64_t uid, const std::string& job,
                         const store::LedgerRow& row) {
  if (is_listed_without_run(row)) index_run(txn, summarize_times(uid, job, row));
  return {};
}

Result<void> index_closed_run(Txn& txn, const EndedRun& ended) {
  const store::OpenGroup& run = ended.run;
  if (run.is_reopened() || was_skipped(run)) return {};  // A skip has its own row.
  store::RunSummary summary = summarize_run(ended.definition.name(), run, ended.end);
  summary.set_reason(ended.reason);
  index_run(txn, std::move(summary));
  return {};
}

Result<void> write_run_index(Txn& txn) {
  const auto runs = std::exchange(txn.indexed_runs(), {});
  if (runs.empty()) return {};
  DK_ASSIGN(const auto cluster, txn.cluster());
  if (cluster_version_of(cluster) < 9) return {};
  std::map<std::pair<int, std::int64_t>, Txn::IndexedRun> rows;
  std::int64_t now = 0;
  for (const Txn::IndexedRun& run : runs) {
    Txn::IndexedRun& row = rows[{run.series, run.time / kSecondNs}];
    row.time = std::max(row.time, run.time);
    row.length_ns = std::max(row.length_ns, run.length_ns);
    row.bytes += run.bytes;
    now = std::max(now, run.time + run.length_ns);
  }
  DK_ASSIGN(auto index, open_run_index(txn, runs, now));
  for (const auto& [place, row] : rows) {
    const auto [number, second] = place;
    std::string key = run_index_key(number, row.time);
    store::keys::append_u64(&key, txn.index());
    DK_ASSIGN(const auto stored, txn.batch().get(key));
    txn.batch().put(key, stored.value_or("") + row.bytes);
    IndexSeries& series = *index.mutable_series(number);
    if (series.size_bytes() == 0 || second < series.oldest_second())
      series.set_oldest_second(second);
    series.set_size_bytes(series.size_bytes() + (stored ? 0 : key.size()) + row.bytes.size());
    series.set_longest_ns(std::max(series.longest_ns(), row.length_ns));
  }
  const auto limit =
      std::clamp(cluster.last_uid() * kSeriesBytesPerJob, kSeriesMinimumBytes, kSeriesMaximumBytes);
  for (int number = 0; number < kRunSeriesCount; ++number)
    DK_TRY(trim_series(txn, number, limit, now, rows.size() + kIndexRowsTrimmedAtOnce,
                       index.mutable_series(number)));
  txn.put(kRunIndexKey, index);
  return {};
}

Result<void> correct_indexed_run(Txn& txn, const store::JobState& state, const store::DoneCommand&,
                                 const store::Execution& result) {
  DK_ASSIGN(const auto outcome, find_corrected_outcome(txn, state.uid(), result));
  if (!outcome) return {};
  DK_ASSIGN(const ClusterVersion version, txn.cluster_version());
  DK_ASSIGN(const auto attempts, read_attempts(txn.batch(), state.uid(), result.group()));
  const store::OpenGroup finished = finished_run_of(attempts);
  std::int64_t end = 0;
  for (const store::Execution& attempt : attempts)
    end = std::max(end, index_time(model::get_time(attempt.finished_at())));
  return edit_indexed_run(txn, state.uid(), result.group(), [&](store::RunSummary& run) {
    // Its length included the wait for this result. Its series does not allow a longer one.
    if (version >= kCorrectedLengthVersion && end - run.time() > run.wait_ns())
      run.set_length_ns(std::min(run.length_ns(), end - run.time()));
    run.set_outcome(*outcome);
    run.set_http_error(http_error_of(finished));
  });
}

Result<void> supersede_lost_run(Txn& txn, std::uint64_t uid, Instant time) {
  DK_ASSIGN(const auto runs, list_runs(txn.batch(), uid, time.unix_nanos()));
  for (const RunRecord& lost : runs) {
    if (lost.scheduled_at != time || !lost.has_node || lost.work != Work::NotStarted) continue;
    DK_TRY(edit_indexed_run(txn, uid, lost.group, [](store::RunSummary& run) {
      run.set_reason(store::LedgerRow::LOST);
    }));
  }
  return {};
}

Result<void> mark_run_index_incomplete(Txn& txn, Instant now) {
  DK_ASSIGN(const ClusterVersion version, txn.cluster_version());
  DK_ASSIGN(auto index, txn.read<store::RunIndexState>(kRunIndexKey));
  raise_complete_since(index_time(now) + 1, &index);
  if (version >= 9) txn.put(kRunIndexKey, index);
  return {};
}

}  // namespace dkron::state
