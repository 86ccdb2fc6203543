#include "core/state/index/due_index.h"

#include <algorithm>
#include <utility>

#include "core/state/typed_rows.h"
#include "domain/model/rows.h"
#include "due_index.pb.h"

namespace dkron::state {

std::string due_block_key(std::uint64_t block) {
  std::string key(kDueRows);
  store::keys::append_u64(&key, block);
  return key;
}

std::uint32_t due_minute(Instant next) {
  if (next.is_zero()) return kNeverDueMinute;
  return static_cast<std::uint32_t>(
      std::clamp<std::int64_t>(next.unix_seconds() / 60, 0, kNeverDueMinute - 1));
}

Result<DueSplit> split_by_due_time(const store::Reader& reader, Instant until,
                                   std::size_t least_later) {
  DueSplit split;
  const auto add = [&split, limit = due_minute(until)](std::uint64_t uid, std::uint32_t minute) {
    if (minute <= limit) {
      split.soon.push_back(uid);
    } else if (minute != kNoJobMinute) {
      ++split.later;
    }
    return true;
  };
  std::vector<std::pair<std::uint64_t, std::uint64_t>> unindexed;
  std::uint64_t uid = 0;
  DK_TRY(scan_prefix<store::DueBlock>(
      reader, std::string(kDueRows), [&](std::string_view key, const store::DueBlock& row) {
        const auto first = store::keys::read_u64(key.substr(kDueRows.size())) * kDueBlockJobs;
        if (uid < first) unindexed.emplace_back(uid, first);
        uid = first;
        for (const std::uint32_t minute : row.minutes()) add(uid++, minute);
        return true;
      }));
  if (split.later < least_later) return DueSplit();
  unindexed.emplace_back(uid, UINT64_MAX);
  for (const auto& [from, to] : unindexed) {
    DK_TRY(scan_rows<store::JobState>(reader, store::keys::state(from), store::keys::state(to),
                                      [&add](std::string_view, const store::JobState& job) {
                                        return add(job.uid(),
                                                   due_minute(model::get_time(job.next())));
                                      }));
  }
  return split;
}

Result<std::uint64_t> count_jobs(const store::Reader& reader) {
  DK_ASSIGN(const auto counted, read_message<store::JobCount>(reader, kJobCountKey));
  std::uint64_t jobs = counted.jobs();
  DK_TRY(reader.scan(store::keys::name_of(counted.last_uid() + 1), store::keys::name_of(UINT64_MAX),
                     [&jobs](std::string_view, std::string_view) {
                       ++jobs;
                       return true;
                     }));
  return jobs;
}

}  // namespace dkron::state
