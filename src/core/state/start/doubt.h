// Doubt: whether servers that a recovery has lost may have started a piece of work.
//
// Two facts are stored: the lost history (store::LostHistory), and the nodes that have not reported
// their journals since. Work is in doubt if it could have started within that history, and one of
// those nodes could have run it. find_doubt_end() is the only place that decides the second half.
// may_start(), the list of owed work and all previews compare its result with the moment from which
// the work could have started.
//
// Reads the disk: worker threads and the Raft thread only.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/state/features.h"
#include "lib/base/time.h"
#include "storage/store/store.h"
#include "store.pb.h"

namespace dkron::store {
class RosterNode;
}

namespace dkron::state {

inline constexpr std::string_view kRosterRows = "m/roster/";
inline constexpr std::string_view kUnreportedRows = "m/unreported/";

std::string unreported_key(const std::string& node, std::uint64_t journal);

struct LostHistory {
  Instant since;
  // The lost servers started nothing after this. It includes a pause in which they may have been
  // only cut off; see awaits_run_reports().
  Instant until;
  Instant recovered_at;
  std::uint64_t index = 0;    // This cluster has made the entries from here on.
  Instant earlier_until;      // The end of what earlier recoveries have lost.
  bool may_continue = false;  // The old servers may still be running.

  // Whether the lost servers can have known the run.
  bool knew(std::int64_t group, bool is_recalled) const {
    return is_recalled || Instant::from_unix_nanos(group) <= recovered_at;
  }
};

// Nullopt if there has been no recovery, and below kSafeDefaultsVersion. Without `now`, it leaves
// out a pause that has not ended.
Result<std::optional<LostHistory>> find_lost_history(const store::Reader& reader,
                                                     const store::SchedulerState& scheduler,
                                                     std::optional<Instant> now);
Result<std::optional<LostHistory>> find_lost_history(const store::Reader& reader,
                                                     std::optional<Instant> now = {});

// Whether the node's tags and executors allow the job. An empty definition stands for any job.
bool could_run(const store::RosterNode& node, const store::JobDefinition& job);

struct DoubtScope {
  std::uint64_t root_uid = 0;  // Of its pipeline run, if that is not the job itself.
  // A launch only needs to know what has started, but the list of owed work needs the results too.
  bool needs_results = false;
  // An attempt cannot have moved to the node of another target. Without `target`, all are others.
  const store::OpenGroup* run = nullptr;
  const store::Target* target = nullptr;
};

// Work of the job that could have started by the returned time is in doubt. Zero: none is.
Result<Instant> find_doubt_end(const store::Reader& reader, const LostHistory& lost,
                               const store::JobDefinition& job, const DoubtScope& scope = {});

}  // namespace dkron::state
