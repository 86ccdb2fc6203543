// FencedReport: reads the runs of a fenced server's state, as the pages of a run report.
//
// All launches come before the first result, because a result can trigger a child that has already
// run. The state must not change. Reads the disk: one worker thread at a time.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <set>
#include <string>

#include "history.pb.h"
#include "reports.pb.h"
#include "storage/store/store.h"

namespace dkron::state {

class FencedReport {
 public:
  // A page ends after this size. Outputs beyond it in a single run are left out.
  static constexpr std::size_t kPageBytes = std::size_t{512} * 1024;

  // Leaves out the runs that were launched before `since_ns`.
  FencedReport(const store::Reader& reader, std::int64_t since_ns)
      : reader_(reader), since_ns_(since_ns) {}

  // Sets the launches, the runs, the backfills, `is_last` and what the last page adds.
  Result<store::ReportRunsCommand> next_page();

 private:
  enum class Phase : std::uint8_t { Ledgers, IndexedLaunches, Results, IndexedResults, Finished };

  // Each reads a bounded part of the state, and returns false at the end of its phase.
  Result<bool> read_next_job();
  Result<bool> read_next_index_row();

  Result<void> read_launches();
  Result<void> read_backfill();
  Result<void> add_indexed_launch(const store::RunSummary& run);
  Result<void> add_indexed_success(const store::RunSummary& summary);
  Result<void> add_gaps(store::ReportRunsCommand* page);
  Result<void> read_groups();
  Result<store::ReportedRun> read_run(std::int64_t group) const;

  const store::Reader& reader_;
  const std::int64_t since_ns_;
  Phase phase_ = Phase::Ledgers;
  std::string cursor_;  // The key at which the phase continues.
  store::JobState job_;
  std::deque<store::ReportedLaunch> launches_;
  std::deque<store::ReportedRun> runs_;
  std::optional<store::ReportedBackfill> backfill_;
  std::set<std::int64_t> groups_;  // The runs of `job_` that are still to be read.
  std::set<std::uint64_t> repaired_;
};

}  // namespace dkron::state
