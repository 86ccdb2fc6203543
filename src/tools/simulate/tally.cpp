#include "tools/simulate/tally.h"

#include <algorithm>
#include <utility>

#include "core/state/reasons.h"

namespace dkron::simulate {
namespace {

// Whether a server's ledger shows both rows as one range.
bool extends_range(const LedgerRow& range, const LedgerRow& row) {
  const bool has_run = row.outcome != Outcome::Skipped && row.outcome != Outcome::Missed;
  return !has_run && row.reason != store::LedgerRow::NEEDS_UNMET &&
         row.reason != store::LedgerRow::QUEUED && range.outcome == row.outcome &&
         range.reason == row.reason && range.blocked_by == row.blocked_by &&
         range.blocked_by_job == row.blocked_by_job;
}

// A queued time gets its final outcome only after later times have theirs.
std::vector<LedgerRow> arrange_ledger(std::vector<LedgerRow> rows) {
  std::ranges::sort(rows, {}, &LedgerRow::first);
  std::vector<LedgerRow> ledger;
  for (const LedgerRow& row : rows) {
    if (ledger.empty() || !extends_range(ledger.back(), row)) {
      ledger.push_back(row);
      continue;
    }
    ledger.back().last = row.last;
    ledger.back().count += row.count;
  }
  return ledger;
}

}  // namespace

Tally::Tally(const Scenario& scenario) : scenario_(scenario), running_(scenario.jobs.size()) {
  report_.jobs.resize(scenario.jobs.size());
}

Result<void> Tally::add(const Event& event) {
  if (event.at != now_) measure_peaks();
  now_ = event.at;
  JobReport& job = report_.jobs[event.job];
  switch (event.kind) {
    case Event::Kind::Decided: return add_row(event.job, event.row);
    case Event::Kind::Started:
      if (job.counts.runs++ == 0) job.first_run = now_;
      job.last_run = now_;
      started_now_.push_back(event.job);
      ++running_[event.job];
      if (++all_running_ <= kConcurrentRunsLimit) break;
      return fail(ErrorCode::TooLarge, "more than 200000 runs would be in progress at " +
                                           format_rfc3339(now_) + "; check the jobs' durations");
    case Event::Kind::Cancelled: ++job.counts.cancelled; [[fallthrough]];
    case Event::Kind::Finished:
      --running_[event.job];
      --all_running_;
      break;
    case Event::Kind::Waited:
      ++job.counts.waited;
      job.counts.longest_wait = std::max(job.counts.longest_wait, event.wait);
      report_.total.longest_wait = std::max(report_.total.longest_wait, event.wait);
      break;
    case Event::Kind::Dropped: ++job.counts.dropped; break;
    case Event::Kind::Owed: job.counts.owed += event.row.count; break;
    case Event::Kind::Stopped: job.stopped_at = now_; break;
  }
  return {};
}

Result<void> Tally::add_row(JobNumber job, const LedgerRow& row) {
  Counts& counts = report_.jobs[job].counts;
  if (row.outcome == Outcome::Late) {
    ++counts.late;
  } else if (row.outcome == Outcome::Missed || row.reason == store::LedgerRow::NEEDS_UNMET) {
    counts.missed += row.count;
  } else if (row.outcome == Outcome::Skipped) {
    if (state::has_trait(row.reason, state::kOverlaps)) {
      counts.overlaps += row.count;
    } else if (row.reason != store::LedgerRow::QUEUED) {
      counts.skipped += row.count;
    }
  }
  if (!scenario_.jobs[job].keeps_ledger) return {};
  report_.jobs[job].ledger.push_back(row);
  if (++ledger_rows_ <= kLedgerLimit) return {};
  return fail(
      ErrorCode::TooLarge,
      "the ledger would have more than 200000 outcomes; choose fewer jobs or a shorter range");
}

void Tally::measure_peaks() {
  if (all_running_ > report_.peak.runs) report_.peak = {all_running_, now_};
  for (const JobNumber job : started_now_) {
    Peak& peak = report_.jobs[job].peak;
    if (running_[job] > peak.runs) peak = {running_[job], now_};
  }
  started_now_.clear();
}

Report Tally::finish() {
  measure_peaks();
  for (JobReport& job : report_.jobs) {
    job.ledger = arrange_ledger(std::move(job.ledger));
    for (const auto count :
         {&Counts::runs, &Counts::late, &Counts::cancelled, &Counts::overlaps, &Counts::skipped,
          &Counts::missed, &Counts::waited, &Counts::dropped, &Counts::owed})
      report_.total.*count += job.counts.*count;
  }
  return std::move(report_);
}

}  // namespace dkron::simulate
