// RestoreStep: what a client asks on its way to replace the state of the cluster by a snapshot.
//
// Begin, then Rows with the pages 1, 2 ... of the snapshot's rows in the order of their keys, then
// Finish: until that has succeeded nothing has changed for anybody. Each step may be repeated, with
// the same effect as once. A restore that another Begin overtakes ends with Conflict.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include "core/state/features.h"

namespace dkron::state {

struct RestoreStep {
  // Fits into one entry of the log together with its frame.
  static constexpr std::size_t kPageLimitBytes = 1'000'000;

  enum class Kind { Begin, Rows, Finish, GiveUp };
  Kind kind = Kind::Begin;
  std::uint64_t id = 0;    // Of the restore: a random number, never 0.
  std::uint64_t page = 0;  // Rows: its number. Finish: how many there are.
  std::string rows;        // See store/row_bytes.h.
};

// A snapshot can be restored only into a cluster that has reached the version it was taken at.
Requirement requirement_of(const RestoreStep& step);

}  // namespace dkron::state
