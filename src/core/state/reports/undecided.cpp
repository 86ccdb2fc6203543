#include "core/state/reports/undecided.h"

#include <algorithm>
#include <map>
#include <optional>

#include "core/state/backfill/backfill_plan.h"
#include "core/state/backfill/backfill_rows.h"
#include "core/state/machine.h"
#include "core/state/runs/ledger_notes.h"
#include "core/state/start/doubt.h"
#include "core/state/typed_rows.h"
#include "core/state/views.h"
#include "domain/model/rows.h"
#include "lib/cron/following.h"

namespace dkron::state {
namespace {

struct UndecidedSearch {
  Instant from;
  Instant to;
  const Result<cron::Schedule>& schedule;
  const std::map<Instant, Work>& work;
  const store::LedgerNotes& notes;
  std::optional<Instant> reports_start;
  std::optional<Instant> journals_start;

  void add_if_undecided(Instant time, UndecidedRange* range) const {
    const auto known = work.find(time);
    if (time < from || time > to || (known != work.end() && known->second == Work::Started) ||
        find_dismissal(notes, time, time) != nullptr)
      return;
    if (range->count++ == 0) range->first = time;
    range->last = time;
  }

  // Nullopt if the schedule does not give the row's times.
  std::optional<UndecidedRange> check_each_time(const store::LedgerRow& row) const {
    if (!schedule || row.count_is_minimum() || row.count() > kRangeCountLimit) return std::nullopt;
    UndecidedRange range;
    Instant time = model::get_time(row.first());
    for (std::uint32_t count = 1; count < row.count() && !time.is_zero(); ++count) {
      add_if_undecided(time, &range);
      time = cron::following(*schedule, time);
    }
    add_if_undecided(time, &range);
    return time == model::get_time(row.last()) ? std::optional(range) : std::nullopt;
  }

  UndecidedRange check_row(const store::LedgerRow& row) const {
    const Instant first = model::get_time(row.first());
    const Instant last = model::get_time(row.last());
    if (last < std::max(first, from) || first > to || find_dismissal(notes, first, last) != nullptr)
      return {};
    UndecidedRange range;
    std::uint64_t started = 0;
    // A time without a run may still be uncertain, through a lost backfill run or a report.
    for (auto at = work.lower_bound(first); at != work.end() && at->first <= last; ++at) {
      if (at->second == Work::Started) ++started;
      if (at->second == Work::Unknown) add_if_undecided(at->first, &range);
    }
    const bool is_unreported =
        row.group() == 0 &&
        ((row.reason() == store::LedgerRow::FAILOVER && reports_start && first > *reports_start) ||
         (journals_start && first > *journals_start));
    if (work_of(row) == Work::NotStarted || is_unreported) return range;
    const bool is_inside = from <= first && last <= to;
    if (!is_inside || started > 0 || !notes.dismissals().empty()) {
      if (const auto checked = check_each_time(row)) return *checked;
    }
    if (!is_inside) return {};
    if (started < row.count()) return {first, last, row.count() - started};
    return {first, last, row.count_is_minimum() ? 1U : 0U};
  }
};

}  // namespace

Result<std::vector<UndecidedRange>> list_undecided(const store::Reader& reader,
                                                   const model::Job& job, Instant from, Instant to,
                                                   const TimeZone& server_zone) {
  std::vector<UndecidedRange> ranges;
  if (job.is_child()) return ranges;
  DK_ASSIGN(const auto work, read_work(reader, job.uid));
  DK_ASSIGN(const auto notes, read_ledger_notes(reader, job.uid));
  const auto schedule = model::parse_schedule(job, server_zone);
  DK_ASSIGN(const auto reports_start, find_reports_start(reader, job.uid));
  UndecidedSearch search{from, to, schedule, work, notes, reports_start, std::nullopt};
  DK_ASSIGN(const auto lost, find_lost_history(reader));
  if (lost) {
    DK_ASSIGN(const auto definition,
              read_message<store::JobDefinition>(reader, store::keys::definition(job.name)));
    DK_ASSIGN(search.journals_start, find_journals_start(reader, *lost, job.uid, definition));
  }
  DK_TRY(scan_prefix<store::LedgerRow>(
      reader, store::keys::ledger_of(job.uid), [&](auto, const store::LedgerRow& row) {
        const auto range = work_of(row) == Work::Started ? UndecidedRange() : search.check_row(row);
        if (range.count > 0) ranges.push_back(range);
        return model::get_time(row.first()) > from;
      }));
  std::ranges::reverse(ranges);
  return ranges;
}

}  // namespace dkron::state
