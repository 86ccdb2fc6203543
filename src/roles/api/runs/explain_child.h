// Explains a dependent job by the runs of its parents. Reads the disk: worker threads only.
#pragma once

#include <string>
#include <string_view>

#include "domain/auth/authorize.h"
#include "domain/model/jobs/job.h"
#include "storage/store/store.h"

namespace dkron::api {

// Completes "It did not run because ...".
inline constexpr std::string_view kParentLostText =
    "its parent's run had already been recorded as lost when the node reported its success";

// Gives the job's outcome in the pipeline run of that time. If none is stored, it names each
// parent's last run as of `at` with its result, and the job's run that followed, if any.
Result<std::string> explain_child(const store::Reader& reader, const auth::Principal& caller,
                                  const model::Job& job, Instant at);

}  // namespace dkron::api
