#include <algorithm>

#include "core/state/index/due_index.h"
#include "core/state/index/rules.h"
#include "domain/model/rows.h"
#include "due_index.pb.h"

namespace dkron::state {
namespace {

Result<void> extend_job_count(Txn& txn, std::uint64_t last_uid) {
  DK_ASSIGN(auto count, txn.read<store::JobCount>(kJobCountKey));
  const std::uint64_t limit = count.jobs() + kDueBlocksAtOnce * kDueBlockJobs;
  const auto add = [&count, limit](std::string_view key, std::string_view) {
    count.set_last_uid(store::keys::read_u64(key.substr(store::keys::kKindBytes)));
    count.set_jobs(count.jobs() + 1);
    return count.jobs() < limit;
  };
  DK_TRY(txn.batch().scan(store::keys::name_of(count.last_uid() + 1),
                          store::keys::name_of(last_uid + 1), add));
  if (count.jobs() < limit) count.set_last_uid(last_uid);
  txn.put(kJobCountKey, count);
  return {};
}

}  // namespace

Result<Outcome> apply_index_due_times(Txn& txn, const store::IndexDueTimesCommand& command) {
  if (command.blocks_size() > kDueBlocksAtOnce)
    return refuse(ErrorCode::InvalidArgument, "too many blocks of jobs");
  DK_ASSIGN(const auto cluster, txn.cluster());
  for (const std::uint64_t block : command.blocks()) {
    if (block > cluster.last_uid() / kDueBlockJobs) continue;
    const std::uint64_t first = block * kDueBlockJobs;
    const std::uint64_t count = std::min(kDueBlockJobs, cluster.last_uid() + 1 - first);
    store::DueBlock row;
    const auto add = [&](std::string_view key, const store::JobState& job) {
      row.mutable_minutes()->Resize(static_cast<int>(count), kNoJobMinute);
      const std::uint64_t uid = store::keys::read_u64(key.substr(store::keys::kKindBytes));
      row.set_minutes(static_cast<int>(uid - first), due_minute(model::get_time(job.next())));
      return true;
    };
    DK_TRY(scan_rows<store::JobState>(txn.batch(), store::keys::state(first),
                                      store::keys::state(first + count), add));
    const std::string key = due_block_key(block);
    row.minutes().empty() ? txn.batch().erase(key) : txn.put(key, row);
  }
  if (command.counts_jobs() && cluster_version_of(cluster) >= kJobCountVersion)
    DK_TRY(extend_job_count(txn, cluster.last_uid()));
  return Outcome{};
}

Result<void> uncount_job(Txn& txn, std::uint64_t uid) {
  DK_ASSIGN(auto count, txn.read<store::JobCount>(kJobCountKey));
  if (uid > count.last_uid()) return {};
  count.set_jobs(count.jobs() - 1);
  txn.put(kJobCountKey, count);
  return {};
}

Result<void> set_decided_until(Txn& txn, Instant decided_until, store::JobState* state) {
  DK_ASSIGN(const ClusterVersion version, txn.cluster_version());
  if (version < kMovedTimesVersion) return {};
  if (decided_until > model::get_time(state->last_instant())) {
    model::set_time(state->mutable_decided_until(), decided_until);
  } else {
    state->clear_decided_until();
  }
  return {};
}

Result<void> set_next_time(Txn& txn, store::JobState* state, const store::Time& proposed) {
  const bool is_moved_repeat = state->has_decided_until() &&
                               model::get_time(proposed) <= model::get_time(state->decided_until());
  const store::Time& next = is_moved_repeat ? state->last_instant() : proposed;
  const std::uint32_t minute = due_minute(model::get_time(next));
  const bool is_earlier = minute < due_minute(model::get_time(state->next()));
  *state->mutable_next() = next;
  // A new job has no version yet, and no entry.
  if (!is_earlier || state->version() == 0) return {};
  const std::string key = due_block_key(state->uid() / kDueBlockJobs);
  const auto entry = static_cast<int>(state->uid() % kDueBlockJobs);
  DK_ASSIGN(auto row, txn.read<store::DueBlock>(key));
  if (entry >= row.minutes_size() || row.minutes(entry) <= minute) return {};
  row.set_minutes(entry, minute);
  txn.put(key, row);
  return {};
}

}  // namespace dkron::state
