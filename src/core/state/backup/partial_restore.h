// What clients and servers agree on when chosen objects are restored.
//
// A client begins a restore and uploads rows (restore_step.h). Instead of finishing it, the client
// submits RestoreObjects commands, and then aborts it. Thread-safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "core/state/subject.h"

namespace dkron::state {

// Of one command, which every server applies in memory.
inline constexpr std::size_t kMergedJobsLimit = 1'000;
inline constexpr std::size_t kRestoredJobsLimit = 200;  // What release 1.2.0 accepts.
inline constexpr std::uint64_t kRestoredHistoryLimitBytes = std::uint64_t{128} << 20;

// Tokens and policies are not, because a restore must never undo a revocation.
bool is_restorable_alone(const RowKind& kind);
// The row of an object with the ID KIND/NAME. InvalidArgument unless it is restorable alone.
Result<std::string> restorable_key(std::string_view id);

// The start of the keys of a job's rows of this kind.
std::string owned_rows(const RowKind& kind, std::uint64_t uid);

}  // namespace dkron::state
