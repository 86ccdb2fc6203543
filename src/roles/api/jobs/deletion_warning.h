// The warning that a deletion gives up owed work, or work that is in progress.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/state/index/job_index.h"
#include "storage/store/store.h"

namespace dkron::api {

// Empty if nothing is owed. `owner` is singular, such as "job export".
std::vector<std::string> deletion_warnings(std::string_view owner, std::uint64_t owed_times,
                                           bool is_dry_run);
// For one job, which may also be a step that another job owes. Worker threads only.
Result<std::vector<std::string>> read_deletion_warnings(const store::Reader& reader,
                                                        const state::JobIndex& index,
                                                        const std::string& name, bool is_dry_run);

// Conflict if deleting the job would erase owed work.
Result<void> check_nothing_owed(const store::Reader& reader, const std::string& name);

}  // namespace dkron::api
