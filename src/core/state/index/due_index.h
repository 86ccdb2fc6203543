// The due index: which jobs a starting server must read before it can schedule.
//
//   y/due/<block 8>   DueBlock: for 256 consecutive uids, the minute before which each is not due
//   y/job-count       JobCount: the number of jobs up to some uid, so that few are left to count
//
// An entry is a lower bound, and a job without one may be due at any time. So creating, running and
// deleting a job write nothing here, and only an edit that makes a time earlier does. The leader
// adds missing rows and renews outdated ones (runner::DueIndexer). The readers block.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/state/features.h"
#include "lib/base/time.h"
#include "storage/store/store.h"

namespace dkron::state {

inline constexpr ClusterVersion kDueIndexVersion = 10;
inline constexpr std::string_view kDueRows = "y/due/";
inline constexpr ClusterVersion kJobCountVersion = 11;
inline constexpr std::string_view kJobCountKey = "y/job-count";
// These are part of the replicated semantics.
inline constexpr std::uint64_t kDueBlockJobs = 256;
inline constexpr int kDueBlocksAtOnce = 16;
inline constexpr std::uint32_t kNoJobMinute = UINT32_MAX;
inline constexpr std::uint32_t kNeverDueMinute = UINT32_MAX - 1;

std::string due_block_key(std::uint64_t block);
// Since 1970, rounded down; kNeverDueMinute for the zero time.
std::uint32_t due_minute(Instant next);

struct DueSplit {
  std::vector<std::uint64_t> soon;  // Has every job that is due by then. Some may be deleted.
  std::size_t later = 0;            // The number of the others, with recently deleted ones.
};
// Returns an empty split, and reads no job, if the index excludes fewer than `least_later` jobs.
Result<DueSplit> split_by_due_time(const store::Reader& reader, Instant until,
                                   std::size_t least_later);

Result<std::uint64_t> count_jobs(const store::Reader& reader);

}  // namespace dkron::state
