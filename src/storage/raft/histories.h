// Histories: what this server's state was at the last indexes, to compare with what a leader tells
// of its own (entry.h).
//
// Two servers with one log have one history. They differ when the data directory of one, or those
// of a majority, were replaced by older copies: raft, which knows entries by index and term only,
// may take the logs for equal then. Raft thread only.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <utility>

#include "lib/base/error.h"
#include "storage/raft/log/entry.h"

namespace dkron::raft {

class Histories {
 public:
  static constexpr std::size_t kKept = 1'024;

  void record(std::uint64_t index, std::uint64_t history);
  // Conflict: `leader` had another state at an index that is known here.
  Result<void> compare(const Standpoint& leader) const;

 private:
  std::deque<std::pair<std::uint64_t, std::uint64_t>> known_;  // Indexes ascend.
};

}  // namespace dkron::raft
