// Report: what a simulation has found. Plain values.
#pragma once

#include <cstdint>
#include <limits>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "lib/base/time.h"
#include "store.pb.h"
#include "tools/simulate/scenario.h"

namespace dkron::simulate {

inline constexpr JobNumber kNoJob = std::numeric_limits<JobNumber>::max();

enum class Outcome : std::uint8_t { Launched, Late, Skipped, Missed, Waiting };

// As store::LedgerRow, but with an exact count.
struct LedgerRow {
  Instant first;
  Instant last;
  std::uint64_t count = 1;
  Outcome outcome = Outcome::Launched;
  store::LedgerRow::Reason reason = store::LedgerRow::NONE;
  std::int64_t group = 0;
  std::int64_t blocked_by = 0;
  JobNumber blocked_by_job = kNoJob;  // kNoJob: the job itself, or none.
  friend bool operator==(const LedgerRow&, const LedgerRow&) = default;
};

struct Counts {
  std::uint64_t runs = 0;
  std::uint64_t late = 0;       // Of the runs: queued, or launched after an outage.
  std::uint64_t cancelled = 0;  // Of the runs: by max_run_time, or replaced.
  std::uint64_t overlaps = 0;   // Skipped because another run was in progress.
  std::uint64_t skipped = 0;    // For other reasons, such as expires_at.
  std::uint64_t missed = 0;     // Because of an outage.
  std::uint64_t waited = 0;     // For a slot, whether they got one or not.
  std::uint64_t dropped = 0;    // Their wait ended without a start.
  std::uint64_t owed = 0;       // Only of a job of which each time must succeed.
  Duration longest_wait{0};
  friend bool operator==(const Counts&, const Counts&) = default;
};

// The most runs in progress at once, and when that was first reached.
struct Peak {
  std::uint32_t runs = 0;
  Instant at;
  friend bool operator==(const Peak&, const Peak&) = default;
};

// The scheduled local times that a change of the UTC offset removes or repeats.
struct ClockChange {
  enum class Effect { Skipped, Moved, Twice };
  Effect effect = Effect::Skipped;
  std::string local_time;  // The first one that is affected: "2027-03-28T02:30:00".
  std::string zone;
  bool is_chosen = false;       // The job's dst_policy asks for this effect.
  std::uint32_t count = 1;      // Of the affected times.
  std::uint32_t lost_runs = 0;  // Less than `count` if a run after the gap makes up for one.
  friend bool operator==(const ClockChange&, const ClockChange&) = default;
};

// Why a job has no run in the range.
struct Idleness {
  // A child with several causes to choose from inherits by this order.
  enum class Cause {
    Blocked,     // It was due, but every time was skipped or missed.
    Later,       // It is due after the range.
    Never,       // It will never be due.
    Intentional  // It is disabled or manual, or runs only after a failure.
  };
  Cause cause = Cause::Never;
  std::string text;
  friend bool operator==(const Idleness&, const Idleness&) = default;
};

// The deadlines of `finish_by` that a job misses.
struct MissedDeadlines {
  std::uint64_t count = 0;
  Instant scheduled_at;  // These two are from the first report.
  std::string cause;
  friend bool operator==(const MissedDeadlines&, const MissedDeadlines&) = default;
};

struct JobReport {
  Counts counts;
  Peak peak;
  Instant first_run;
  Instant last_run;
  Instant stopped_at;  // When the cluster deleted or disabled the job; zero: it did not.
  std::vector<ClockChange> clock_changes;
  std::optional<Idleness> idleness;
  MissedDeadlines missed_deadlines;
  std::vector<LedgerRow> ledger;  // Oldest first; only with SimulatedJob::keeps_ledger.
  friend bool operator==(const JobReport&, const JobReport&) = default;
};

struct NodeReport {
  std::uint64_t runs = 0;
  std::uint32_t peak = 0;
};
using NodeReports = std::map<std::string, NodeReport>;

struct Report {
  std::vector<JobReport> jobs;  // By JobNumber.
  NodeReports nodes;            // Only those of Scenario::nodes.
  Counts total;
  Peak peak;
  std::uint64_t copied_runs = 0;  // Runs that were part of a copied episode.
};

}  // namespace dkron::simulate
