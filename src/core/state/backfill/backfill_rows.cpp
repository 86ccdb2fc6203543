#include "core/state/backfill/backfill_rows.h"

#include <algorithm>
#include <string>
#include <string_view>
#include <utility>

#include "core/state/typed_rows.h"
#include "storage/store/keys.h"

namespace dkron::state {

std::uint32_t running_of(const store::Backfill& backfill) {
  return backfill.launched() -
         std::min(backfill.launched(), backfill.succeeded() + backfill.failed());
}

bool has_pending(const store::Backfill& backfill) {
  return backfill.status() == store::Backfill::RUNNING && backfill.launched() < backfill.total();
}

Work work_of(const store::BackfilledRun& run) {
  if (run.has_run_before()) return Work::Started;
  const Work earlier = run.may_have_run_before() ? Work::Unknown : Work::NotStarted;
  if (run.result() == "cancelled") return earlier;
  return run.has_no_start() ? std::max(earlier, work_of(run.no_start())) : Work::Started;
}

store::BackfillTimes encode_times(const std::vector<Instant>& times) {
  store::BackfillTimes encoded;
  Instant previous = Instant::from_unix(0);
  for (const Instant time : times)
    encoded.add_steps_ns((time - std::exchange(previous, time)).count());
  return encoded;
}

std::vector<Instant> decode_times(const store::BackfillTimes& encoded) {
  std::vector<Instant> times;
  Instant time = Instant::from_unix(0);
  for (const std::int64_t step : encoded.steps_ns()) times.push_back(time = time + Duration(step));
  return times;
}

Result<std::optional<store::Backfill>> find_backfill(const store::Reader& reader,
                                                     std::uint64_t uid) {
  return find_message<store::Backfill>(reader, store::keys::backfill(uid));
}

Result<std::vector<store::Backfill>> list_running_backfills(const store::Reader& reader) {
  std::vector<store::Backfill> running;
  DK_TRY(
      scan_prefix<store::Backfill>(reader, "b/", [&running](std::string_view, store::Backfill row) {
        if (row.status() == store::Backfill::RUNNING) running.push_back(std::move(row));
        return true;
      }));
  return running;
}

Result<std::vector<Instant>> read_backfill_times(const store::Reader& reader, std::uint64_t uid) {
  return read_message<store::BackfillTimes>(reader, store::keys::backfill_times(uid))
      .transform(decode_times);
}

Result<BackfilledRuns> list_backfilled_runs(const store::Reader& reader, std::uint64_t uid) {
  BackfilledRuns runs;
  DK_TRY(scan_prefix<store::BackfilledRun>(reader, store::keys::backfilled_of(uid),
                                           [&runs](std::string_view key, store::BackfilledRun row) {
                                             runs.emplace(store::keys::ledger_instant(key),
                                                          std::move(row));
                                             return true;
                                           }));
  return runs;
}

Result<bool> is_pending_in_backfill(const store::Reader& reader, std::uint64_t uid, Instant time) {
  DK_ASSIGN(const auto backfill, find_backfill(reader, uid));
  DK_ASSIGN(const auto times, read_backfill_times(reader, uid));
  const auto position = std::ranges::find(times, time);
  return backfill && position != times.end() && position - times.begin() >= backfill->launched();
}

std::string pipeline_time_key(std::uint64_t uid, Instant time) {
  return "y/t" + store::keys::ledger(uid, time).substr(1);
}

Result<std::set<Instant>> list_claimed_times(const store::Reader& reader, std::uint64_t uid) {
  std::set<Instant> times;
  DK_TRY(scan_prefix<store::PipelineTime>(
      reader, "y/t" + store::keys::ledger_of(uid).substr(1),
      [&times](std::string_view key, const store::PipelineTime& row) {
        if (row.is_claimed()) times.insert(store::keys::ledger_instant(key.substr(2)));
        return true;
      }));
  return times;
}

}  // namespace dkron::state
