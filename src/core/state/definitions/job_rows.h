// Reads the two rows of a job. Reads the disk: worker threads and the Raft thread only.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "storage/store/store.h"
#include "store.pb.h"

namespace dkron::state {

struct FoundJob {
  store::JobDefinition definition;
  store::JobState state;
};

// One row without the other is an error. So it fails if the job is deleted between the two reads.
Result<std::optional<FoundJob>> find_job_rows(const store::Reader& reader, const std::string& name);
Result<std::optional<FoundJob>> find_job_rows(const store::Reader& reader, std::uint64_t uid);

// The jobs and all jobs above them.
Result<std::set<std::string>> with_ancestors(const store::Reader& reader,
                                             std::vector<std::string> jobs);

}  // namespace dkron::state
