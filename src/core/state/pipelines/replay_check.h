// Whether the replay of a failed execution would do its work twice.
//
// The apply rule asks too, so that only one of two simultaneous replays starts.
// Reads the disk: worker threads and the Raft thread only.
#pragma once

#include <string>
#include <string_view>

#include "core/state/definitions/job_rows.h"
#include "storage/store/store.h"
#include "store.pb.h"

namespace dkron::state {

inline constexpr std::string_view kConfirmReplayAdvice =
    ". To replay it anyway, add --yes (in the API, confirm=true)";

struct DuplicateReplay {
  // A sentence if the execution has failed, and its step, its scheduled time or a replay of it has
  // since succeeded or is in progress. Otherwise it is empty.
  std::string why;
  // True for a step of a pipeline, and for a time that is marked as done. Otherwise it only warns.
  bool needs_confirmation = false;
};

Result<DuplicateReplay> check_duplicate_replay(const store::Reader& reader, const FoundJob& job,
                                               const std::string& execution_id);

bool is_in_pipeline(const FoundJob& job);

}  // namespace dkron::state
