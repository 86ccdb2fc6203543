#include "storage/raft/histories.h"

#include <algorithm>

namespace dkron::raft {

void Histories::record(std::uint64_t index, std::uint64_t history) {
  if (history == 0) return;
  // A snapshot was installed, or the same index is told again.
  if (!known_.empty() && known_.back().first >= index) known_.clear();
  known_.emplace_back(index, history);
  if (known_.size() > kKept) known_.pop_front();
}

Result<void> Histories::compare(const Standpoint& leader) const {
  const auto found =
      std::lower_bound(known_.begin(), known_.end(), std::pair(leader.applied, std::uint64_t{0}));
  if (found == known_.end() || found->first != leader.applied || leader.history == 0) return {};
  if (found->second == leader.history) return {};
  return fail(
      ErrorCode::Conflict,
      "this server and the leader have different data, although both have the log up to index " +
          std::to_string(leader.applied) +
          ": a data directory was replaced by an older copy. This server is stopping and keeps its "
          "data. Compare the two with `dkron recover inspect` and `dkron job list`. Then empty the "
          "data directory of the one that you want to discard, and start it again");
}

}  // namespace dkron::raft
