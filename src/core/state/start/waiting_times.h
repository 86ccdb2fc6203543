// The scheduled times that wait for their job's `needs`.
//
// Like a queued time, each has a ledger row, and the job's next time has moved on. So it delays no
// later time. Reads the disk: worker threads and the Raft thread only.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/state/start/policy.h"
#include "needs.pb.h"

namespace dkron::state {

inline constexpr std::string_view kWaitingTimeRows = "y/nw/";
// For each job. A further time is skipped at once. Part of the replicated semantics.
inline constexpr std::uint32_t kWaitingTimesLimit = 500;

// The keys of the rows in needs.proto: those of one job, and the one for a time.
std::string need_rows_of(std::string_view rows, std::uint64_t uid);
std::string need_row_key(std::string_view rows, std::uint64_t uid, Instant time);

// Oldest first.
Result<std::vector<store::WaitingTime>> list_waiting_times(const store::Reader& reader,
                                                           std::uint64_t uid, Instant after = {});

// Asks may_start(). Start: the time gets its turn. Skip: it ends. Otherwise it keeps waiting.
Result<Verdict> may_end_wait(const store::Reader& reader, const FoundJob& job, Instant time,
                             NeedsState needs, Instant now);

}  // namespace dkron::state
