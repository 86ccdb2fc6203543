// Whether the list of owed work stands for a job's trouble, so that people see it only once.
// Reads the disk: worker threads only.
#pragma once

#include <cstdint>
#include <optional>

#include "roles/api/jobs/job_troubles.h"
#include "roles/api/owed/owed_view.h"

namespace dkron::api {

// The uid of the job that has the entry. Nullopt if there is none that the caller may read.
Result<std::optional<std::uint64_t>> find_owing_root(const OwedView& view, std::uint64_t uid,
                                                     Trouble trouble);

}  // namespace dkron::api
