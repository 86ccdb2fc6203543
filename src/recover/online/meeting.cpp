#include "recover/online/meeting.h"

#include <algorithm>

#include "base/assert.h"
#include "raft/identity.h"
#include "recover/online/led_periods.h"
#include "recover/recovery.h"

namespace dkron::recover {
namespace {

// The first recovery that the others were not part of, or the one that they made apart from ours.
const Parting& parting_from(const RecoveredGroup& own, std::uint64_t their_epoch) {
  DK_ASSERT(!own.recoveries.empty());
  const std::size_t common = raft::recovery_count(their_epoch);
  return own.recoveries[std::min(common, own.recoveries.size() - 1)];
}

}  // namespace

std::uint64_t length_at(std::uint64_t index, std::uint64_t recoveries) {
  return index - std::min(recoveries * recover::kIndexStep, index);
}

bool is_for_us(const RecoveredGroup& own, const rpc::Standing& other) {
  return own.cluster_id != 0 && own.cluster_id == other.cluster_id &&
         own.recovery_epoch > other.recovery_epoch && !other.is_waiting;
}

bool gives_way(const RecoveredGroup& own, const rpc::Standing& other) {
  const std::uint64_t own_count = raft::recovery_count(own.recovery_epoch);
  const std::uint64_t their_count = raft::recovery_count(other.recovery_epoch);
  const Parting& parting = parting_from(own, other.recovery_epoch);
  const std::uint64_t ours = length_at(own.last_index, own_count);
  const std::uint64_t theirs = length_at(other.last_index, their_count);
  const std::uint64_t about = kOwnAffairs + (ours - std::min(parting.length, ours)) / 10;
  if (theirs > ours + about) return true;
  if (ours > theirs + about) return false;
  if (!own.has_leader) return true;
  // Of two that were recovered apart the one that took over more has the larger epoch.
  return their_count < own_count &&
         (was_at_work(other.led, parting.at) || was_interrupted(other.led, parting.at, own.now));
}

}  // namespace dkron::recover
