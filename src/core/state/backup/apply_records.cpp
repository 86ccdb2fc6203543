#include <algorithm>

#include "core/state/backup/lineage.h"
#include "core/state/backup/records.h"

namespace dkron::state {
namespace {

// The entries that a recovery lost belong to another history. The tenure 0 may span recoveries.
Result<std::uint64_t> find_end_of_tenure(Txn& txn, const store::Tenure& tenure) {
  DK_ASSIGN(const auto recoveries, txn.read<store::Recoveries>(store::keys::kRecoveries));
  for (const store::Recovery& recovery : recoveries.list()) {
    if (tenure.id() != 0 && recovery.kept_index() >= tenure.first_index())
      return recovery.kept_index();
  }
  DK_ASSIGN(const auto applied, txn.batch().get(store::keys::kApplied));
  return store::keys::read_u64(applied.value_or(""));
}

}  // namespace

Result<Outcome> apply_record_tenure(Txn& txn, const store::RecordTenureCommand& command) {
  DK_ASSIGN(auto tenures, txn.read<store::Tenures>(kTenuresKey));
  tenures.set_key_generation(std::max(tenures.key_generation(), command.key_generation()));
  auto& list = *tenures.mutable_list();
  if (list.empty()) list.Add();
  store::Tenure next = command.tenure();
  if (!std::ranges::contains(list, next.id(), &store::Tenure::id)) {
    DK_ASSIGN(const std::uint64_t end, find_end_of_tenure(txn, *list.rbegin()));
    list.rbegin()->set_last_index(end);
    next.set_first_index(txn.index());
    list.Add(std::move(next));
    if (list.size() > kRememberedTenures) list.erase(list.begin());
  }
  txn.put(kTenuresKey, tenures);
  return Outcome{};
}

Result<Outcome> apply_record_drill(Txn& txn, const store::RecordDrillCommand& command) {
  const store::Drill& drill = command.drill();
  if (drill.ByteSizeLong() > kDrillRecordLimitBytes)
    return refuse(ErrorCode::TooLarge, "the record of the drill exceeds 8 KiB");
  DK_ASSIGN(auto drills, txn.read<store::Drills>(kDrillsKey));
  const bool is_start = drill.finished_at_ns() == 0;
  if (command.number() != drills.count() + (is_start ? 1 : 0))
    return refuse(ErrorCode::InvalidArgument, "another drill has started in the meantime");
  drills.set_count(command.number());
  if (is_start) {
    *drills.mutable_running() = drill;
  } else {
    drills.clear_running();
    *drills.mutable_last() = drill;
    if (drill.failure().empty()) *drills.mutable_last_passed() = drill;
  }
  txn.put(kDrillsKey, drills);
  return Outcome{};
}

}  // namespace dkron::state
