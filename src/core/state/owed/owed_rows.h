// The list of owed work: scheduled times that should have succeeded, with their whole pipeline.
//
// An entry belongs to the job that has the schedule, and outlives the ledger. Its times are equally
// far apart, so an apply rule can split it without a time zone. Times are nanoseconds since 1970.
// The functions that take a reader read the disk: worker threads and the Raft thread only.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "core/state/definitions/job_rows.h"
#include "core/state/features.h"
#include "lib/base/time.h"
#include "owed.pb.h"

namespace dkron::state {

using OwedEntry = store::OwedEntry;

inline constexpr ClusterVersion kOwedVersion = 11;
inline constexpr std::string_view kOwedRows = "y/w/";
inline constexpr std::string_view kOwedClosureRows = "y/wc/";

// For each job. These limits are part of the replicated semantics.
inline constexpr std::uint32_t kOwedEntriesLimit = 10'000;
inline constexpr std::uint64_t kOwedStepsLimit = 100'000;
inline constexpr int kOwedClosuresLimit = 100;
inline constexpr int kClosedRangesLimit = 2'000;
// For each command.
inline constexpr int kOwedRangesLimit = 100;
inline constexpr std::uint64_t kMarkedTimesLimit = 500;
inline constexpr std::uint64_t kListedTimesLimit = 10'000;

std::string owed_rows_of(std::uint64_t uid);
// The end of an entry's key, after owed_rows_of().
std::string owed_position(OwedEntry::Kind kind, std::int64_t last);
std::string owed_key(std::uint64_t uid, const OwedEntry& entry);

// Whether each of the job's times must succeed, rather than only its latest one.
bool must_each_succeed(const store::JobDefinition& definition);
bool is_valid(const OwedEntry& entry);
// Whether it is about a backfill that was to repeat the root alone.
bool is_root_repeat(const OwedEntry& entry);
bool is_uncertain(const OwedEntry& entry);
// Whether finishing it could repeat work.
bool needs_consent(const OwedEntry& entry);
// "failed", "canceled", "missed" or "may_have_run".
std::string_view cause_name(const OwedEntry& entry);
// The time that is run next when the entry is finished.
std::int64_t time_to_finish(const OwedEntry& entry);
// How many times finishing or marking the entry concerns.
std::uint64_t count_times_to_finish(const OwedEntry& entry);
// The entry's times from `from` to `to`. A LATEST entry counts by its last time, and one whose
// times are unknown only as a whole.
std::optional<OwedEntry> times_within(const OwedEntry& entry, std::int64_t from, std::int64_t to);
// Adds the entry to the totals, or takes it out.
void count_owed(const OwedEntry& entry, bool is_added, store::JobState::Owed* totals);

// Calls `visit` for the job's entries from a position on, until it returns false.
Result<void> visit_owed(const store::Reader& reader, std::uint64_t uid, const std::string& from,
                        const std::function<bool(OwedEntry&&)>& visit);
// The first entry of the kind that does not end before `time`.
Result<std::optional<OwedEntry>> find_owed_from(const store::Reader& reader, std::uint64_t uid,
                                                OwedEntry::Kind kind, std::int64_t time = 0);
// The entry that has the time, or else the LATEST one if it ends with it.
Result<std::optional<OwedEntry>> find_owed_time(const store::Reader& reader, std::uint64_t uid,
                                                std::int64_t time);
// The same, or any entry whose range includes the time without listing it.
Result<std::optional<OwedEntry>> find_owed_around(const store::Reader& reader, std::uint64_t uid,
                                                  std::int64_t time);
// The same for the time that a need waits for.
Result<std::optional<OwedEntry>> find_owed_need(const store::Reader& reader,
                                                const store::NeedStatus& need);
// The first one that a user has asked to finish.
Result<std::optional<OwedEntry>> find_requested(const store::Reader& reader,
                                                const store::JobState& job);
std::string owed_closures_key(std::uint64_t uid);
// Whether a user has marked or dismissed any time of that period.
bool was_closed(const store::OwedClosures& closures, std::int64_t first, std::int64_t last);
// Whether a user has given up that time of the job, and it has not become owed again.
Result<bool> was_dismissed(const store::Reader& reader, std::uint64_t uid, std::int64_t time);

}  // namespace dkron::state
