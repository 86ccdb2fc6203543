// The rows of deadlines; see proto/deadlines.proto.
// Reads the disk: worker threads and the Raft thread only.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "deadlines.pb.h"
#include "lib/base/time.h"
#include "storage/store/store.h"

namespace dkron::state {

inline constexpr std::string_view kDeadlineRows = "y/f/";
inline constexpr std::string_view kDeadlineSuccessRows = "y/e/";
// Of one job. Later times are looked at when these are decided.
inline constexpr int kOpenDeadlinesLimit = 64;

std::string deadlines_key(std::uint64_t uid);
std::string deadline_success_key(std::uint64_t uid, std::int64_t scheduled_at);

// Nullopt if the job has no `finish_by`, or a user has disabled it.
Result<std::optional<store::JobDeadlines>> find_deadlines(const store::Reader& reader,
                                                          std::uint64_t uid);
// When the job succeeded for a time that is not decided yet; 0 if it has not.
Result<std::int64_t> find_deadline_success(const store::Reader& reader, std::uint64_t uid,
                                           std::int64_t scheduled_at);

// Whether the last deadline was missed, and the job has still not succeeded for its time.
bool is_last_unfinished(const store::JobDeadlines& row);
// The job's `deadline_status`.
std::string_view deadline_status_of(const store::JobDeadlines& row);

}  // namespace dkron::state
