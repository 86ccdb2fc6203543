// The decisions of a recovery that need no files: where the new log starts, what is recorded, and
// which servers are excluded. Pure functions, shared by recovery.cpp and the simulator.
#pragma once

#include <cstdint>

#include "coordination/recover/fence.h"
#include "coordination/recover/left_behind.h"
#include "coordination/recover/recovery.h"
#include "store.pb.h"

namespace dkron::recover {

// Conflict if the log no longer ends where the plan saw it end.
Result<void> check_log_unchanged(const Order& order, std::uint64_t held);
// Makes the recovery of a fenced server supersede the epoch that fenced it.
void overrule(const Fence& fence, Order* order);
std::uint64_t first_index_of(const Report& report);
std::uint64_t term_after(std::uint64_t term);
store::Recovery record_of(const Order& order, const Report& report, Instant now);
LeftBehind left_behind_by(const Order& order, const Report& report);

}  // namespace dkron::recover
