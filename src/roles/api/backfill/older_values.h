// A pipeline run keeps the values of its root, also if a backfill has repeated the root alone
// since. Reads the disk: worker threads only.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "domain/model/jobs/job.h"
#include "storage/store/store.h"

namespace dkron::api {

// Whether that has happened to the pipeline run of this time.
Result<bool> has_older_root_values(const store::Reader& reader, std::uint64_t uid,
                                   const std::string& root, std::int64_t pipeline_run,
                                   Instant time);
// For a backfill that starts at a step. It names the first such time.
Result<void> warn_of_older_values(const store::Reader& reader, const model::Job& root,
                                  const std::vector<Instant>& times,
                                  std::vector<std::string>* warnings);

}  // namespace dkron::api
