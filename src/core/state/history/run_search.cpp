#include "core/state/history/run_search.h"

#include <map>
#include <utility>
#include <vector>

#include "core/state/runs/ledger_notes.h"
#include "core/state/start/waiting_times.h"
#include "core/state/typed_rows.h"
#include "core/state/views.h"
#include "domain/model/rows.h"
#include "lib/cron/following.h"

namespace dkron::state {
namespace {

// A time that the old servers of a recovery have run is listed as that run. If the first times of a
// range are left out, it keeps its position, and `scheduled_at` has the first one that is left.
Result<std::optional<store::RunSummary>> without_reported_times(const store::Reader& reader,
                                                                store::RunSummary times) {
  if (times.count() == 0 || (times.outcome() != store::RunSummary::UNKNOWN &&
                             times.outcome() != store::RunSummary::MISSED))
    return std::optional(std::move(times));
  Instant first = Instant::from_unix_nanos(times.time());
  const Instant last = first + Duration(times.length_ns());
  std::map<std::string, store::ReportedTime, std::less<>> reported;
  DK_TRY(scan_rows<store::ReportedTime>(reader, reported_time_key(times.uid(), last),
                                        reported_time_key(times.uid(), first) + '\0',
                                        [&reported](std::string_view key, const auto& launch) {
                                          reported.emplace(key, launch);
                                          return true;
                                        }));
  std::erase_if(reported, [&](const auto& row) {
    return row.second.result().empty() &&
           !has_run(reader, times.uid(), row.second.group()).value_or(false);
  });
  if (reported.empty()) return std::optional(std::move(times));
  if (reported.size() >= times.count() && !times.count_is_minimum()) return std::nullopt;
  times.set_count(times.count() -
                  std::min(static_cast<std::uint32_t>(reported.size()), times.count() - 1));
  DK_ASSIGN(const auto job, find_job(reader, times.uid()));
  if (!job) return std::optional(std::move(times));
  const auto schedule = model::parse_schedule(*job, TimeZone::local());
  while (schedule && !first.is_zero() && reported.contains(reported_time_key(times.uid(), first)))
    first = cron::following(*schedule, first);
  if (!first.is_zero() && first <= last) times.set_scheduled_at(index_time(first));
  return std::optional(std::move(times));
}

class RunSearch {
 public:
  RunSearch(const store::Reader& reader, const RunQuery& query) : reader_(reader), query_(query) {}

  Result<RunPage> find() {
    DK_TRY(read_into(reader_, kRunIndexKey, &index_));
    while (index_.series_size() < kRunSeriesCount)
      index_.add_series()->set_complete_since(index_time(query_.now) + 1);
    DK_TRY(add_open_runs());
    DK_TRY(add_waiting_times());
    for (const store::RunSummary& times : query_.due_times) offer(times);
    std::int64_t complete_since = 0;
    for (int series = 0; series < kRunSeriesCount; ++series) {
      if (series == kRoutineRuns && !query_.outcomes.empty() &&
          std::ranges::none_of(query_.outcomes, is_routine))
        continue;
      DK_TRY(add_series(series));
      complete_since = std::max(complete_since, index_.series(series).complete_since());
    }
    RunPage page;
    if (std::max(oldest_wanted(), query_.ended_since) < complete_since) {
      const auto jobs = query_.jobs ? query_.jobs() : std::nullopt;
      if (!jobs) page.complete_since = complete_since;
      for (const JobRef& job : jobs.value_or(std::vector<JobRef>()))
        DK_TRY(add_unindexed(job, complete_since));
    }
    if (examined_since_ > 0) page.next = {examined_since_, 0};
    for (auto& [position, run] : found_) {
      if (position.time < examined_since_) break;
      if (page.runs.size() == query_.limit) {
        page.next = {page.runs.back().time(), page.runs.back().uid()};
        break;
      }
      page.runs.push_back(std::move(run));
    }
    return page;
  }

 private:
  // No earlier run can be on the page.
  std::int64_t oldest_wanted() const {
    return std::max({query_.launched_since, examined_since_,
                     found_.size() > query_.limit ? found_.rbegin()->first.time : 0});
  }

  void offer(const store::RunSummary& run) {
    const RunPosition position{run.time(), run.uid()};
    if (position >= query_.before || run.time() < oldest_wanted() ||
        run.time() + run.length_ns() < query_.ended_since)
      return;
    if (!query_.outcomes.empty() && !query_.outcomes.contains(run.outcome())) return;
    if (open_.contains(position) || (query_.filter && !query_.filter(run))) return;
    // If its reports cannot be read, the row stays as it was stored.
    auto unreported = without_reported_times(reader_, run).value_or(run);
    if (!unreported) return;
    found_.emplace(position, std::move(*unreported));
    if (found_.size() > query_.limit + 1) found_.erase(std::prev(found_.end()));
  }

  Result<void> add_open_runs() {
    std::vector<store::RunSummary> runs;
    DK_TRY(scan_prefix<store::OpenGroup>(reader_, "g/", [&](std::string_view, const auto& run) {
      if (run.group() <= query_.before.time) runs.push_back(summarize_run("", run, query_.now));
      return true;
    }));
    std::ranges::sort(runs, std::greater<>(), &store::RunSummary::time);
    for (store::RunSummary& run : runs) {
      if (run.time() < oldest_wanted()) break;
      DK_ASSIGN(const auto name, reader_.get(store::keys::name_of(run.uid())));
      run.set_job(name.value_or(""));
      offer(run);
      open_.insert({run.time(), run.uid()});
    }
    return {};
  }

  Result<void> add_waiting_times() {
    DK_ASSIGN(const auto times, list_messages<store::WaitingTime>(reader_, kWaitingTimeRows));
    for (const store::WaitingTime& waiting : times) {
      const Instant time = model::get_time(waiting.time());
      if (index_time(time) < oldest_wanted()) continue;
      DK_ASSIGN(const auto name, reader_.get(store::keys::name_of(waiting.uid())));
      DK_ASSIGN(const auto row,
                find_message<store::LedgerRow>(reader_, store::keys::ledger(waiting.uid(), time)));
      if (name && row) offer(summarize_waiting_times(waiting.uid(), *name, *row, query_.now));
    }
    return {};
  }

  Result<void> add_series(int number) {
    const auto& series = index_.series(number);
    const std::int64_t newest = (query_.before.time / kSecondNs + 1) * kSecondNs - 1;
    const std::int64_t oldest =
        std::max(query_.ended_since - series.longest_ns(), series.oldest_second() * kSecondNs);
    if (oldest > newest) return {};
    std::size_t examined = 0;
    store::RunSummaries row;
    bool is_readable = true;
    DK_TRY(reader_.scan(run_index_key(number, newest), run_index_key(number, oldest - 1),
                        [&](std::string_view key, std::string_view value) {
                          const std::int64_t latest = run_index_time(key);
                          if (latest < oldest_wanted()) return false;
                          if (examined >= query_.budget && latest + 1 < query_.before.time) {
                            examined_since_ = latest + 1;
                            return false;
                          }
                          is_readable = parse_into(value, &row);
                          for (int i = row.list_size() - 1; i >= 0; --i, ++examined)
                            offer(row.list(i));
                          return is_readable;
                        }));
    if (!is_readable) return fail(ErrorCode::Corrupt, "store: unreadable row of the run index");
    return {};
  }

  Result<void> add_unindexed(const JobRef& job, std::int64_t until) {
    const auto offer_old = [this](const store::RunSummary& run) {
      if (run.time() < index_.series(series_of(run)).complete_since()) offer(run);
    };
    std::map<std::int64_t, std::vector<store::Execution>> runs;
    DK_TRY(scan_rows<store::Execution>(
        reader_, store::keys::executions_from(job.uid, oldest_wanted()),
        store::keys::executions_from(job.uid, until), [&](std::string_view, const auto& row) {
          runs[row.group()].emplace_back(row).clear_inputs();
          return row.group() <= query_.before.time;
        }));
    for (const auto& [group, attempts] : runs)
      offer_old(summarize_attempts(job.uid, job.name, attempts));
    return scan_prefix<store::LedgerRow>(reader_, store::keys::ledger_of(job.uid),
                                         [&](std::string_view, const auto& row) {
                                           if (is_listed_without_run(row))
                                             offer_old(summarize_times(job.uid, job.name, row));
                                           return index_time(model::get_time(row.first())) >=
                                                  std::max(oldest_wanted(), query_.ended_since);
                                         });
  }

  const store::Reader& reader_;
  const RunQuery& query_;
  store::RunIndexState index_;
  std::map<RunPosition, store::RunSummary, std::greater<>> found_;  // One more than the page.
  std::set<RunPosition> open_;
  std::int64_t examined_since_ = 0;  // Where the budget ran out.
};

}  // namespace

Result<RunPage> search_runs(const store::Reader& reader, const RunQuery& query) {
  return RunSearch(reader, query).find();
}

}  // namespace dkron::state
