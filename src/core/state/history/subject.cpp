// The descriptor of the run index.
#include "core/state/history/rules.h"
#include "core/state/subject_builder.h"

namespace dkron::state {
namespace {

bool is_index_time(std::int64_t time) {
  return time >= 0 && time < kLastIndexTime;
}

bool is_run_index_state(std::string_view, std::string_view value) {
  store::RunIndexState index;
  return parse_into(value, &index) && index.series_size() == kRunSeriesCount &&
         std::ranges::all_of(index.series(), [](const auto& series) {
           return series.oldest_second() >= 0 &&
                  series.oldest_second() <= kLastIndexTime / kSecondNs + 1 &&
                  is_index_time(series.longest_ns());
         });
}

bool is_run_index_row(std::string_view key, std::string_view value) {
  store::RunSummaries row;
  return key.size() == run_index_key(0, 0).size() + 8 && parse_into(value, &row) &&
         std::ranges::all_of(row.list(), [](const auto& run) {
           return is_index_time(run.time()) && is_index_time(run.length_ns()) &&
                  is_index_time(run.wait_ns());
         });
}

Result<void> check_run_index(InvariantCheck& check) {
  if (check.checked_index != 0) return {};
  DK_ASSIGN(const auto index, read_message<store::RunIndexState>(check.reader, kRunIndexKey));
  for (int number = 0; number < index.series_size(); ++number) {
    const auto& series = index.series(number);
    std::uint64_t bytes = 0;
    DK_TRY(check.reader.scan(run_index_key(number, kLastIndexTime),
                             run_index_key(number, series.oldest_second() * kSecondNs - 1),
                             [&bytes](auto key, auto value) {
                               bytes += key.size() + value.size();
                               return true;
                             }));
    check.expect_count(bytes, series.size_bytes(), "bytes in the run index");
  }
  return {};
}

}  // namespace

Subject history_subject() {
  Subject subject;
  subject.rows = {{.prefix = kRunIndexKey, .is_readable = is_run_index_state},
                  {.prefix = "y/r/", .is_readable = is_run_index_row}};
  subject.hooks = {.run_closed = index_closed_run,
                   .result_corrected = correct_indexed_run,
                   .times_recorded = index_times};
  subject.check = check_run_index;
  return subject;
}

}  // namespace dkron::state
