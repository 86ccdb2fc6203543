// One-off jobs that were deleted automatically, remembered for their missed-run window.
//
// A new job whose time is past still runs within that window, so a file that is applied again would
// repeat the work. The rows outlive their window until runner::FinishedJobCleaner erases them.
// Reads the disk: worker threads and the Raft thread only.
#pragma once

#include <string>
#include <string_view>

#include "lib/base/time.h"
#include "storage/store/store.h"
#include "store.pb.h"

namespace dkron::state {

inline constexpr std::string_view kFinishedJobRows = "y/x/";
inline constexpr int kFinishedJobsPerPage = 4'096;

// Conflict with ErrorDetail::AlreadySucceeded if a job of this name has finished this time.
Result<void> check_not_finished(const store::Reader& reader, const std::string& name, Instant time);

struct ExpiredFinishedJobs {
  store::ForgetFinishedJobsCommand command;
  std::string next;  // The name at which the next page begins. Empty after the last page.
};
// Reads one page of rows, from the name `from` on.
Result<ExpiredFinishedJobs> find_expired_finished_jobs(const store::Reader& reader,
                                                       const std::string& from, Instant now);

}  // namespace dkron::state
