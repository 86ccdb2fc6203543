// The earlier versions of a job's definition: what it was, and who wrote it when.
//
// Kept by the state machine whenever a definition changes, so that every server tells the same. The
// oldest go when there are more than kVersions, or when together they take more than
// kVersionsBytes; all go with the job.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "domain/model/jobs/job.h"
#include "storage/store/store.h"
#include "store.pb.h"

namespace dkron::state {

inline constexpr std::size_t kVersions = 50;
inline constexpr std::size_t kVersionsBytes = std::size_t{256} * 1024;

// Only the fields that users write.
store::JobDefinition without_origin(store::JobDefinition definition);
// Whether both say the same about the job, whoever wrote them when.
bool is_same_definition(const store::JobDefinition& a, const store::JobDefinition& b);

// `old` is about to be replaced.
Result<void> keep_version(const store::JobDefinition& old, store::Batch* batch);

struct JobVersion {
  model::Job job;          // Its revision names the version; what the server computes is left out.
  Instant changed_at;      // Zero: it is older than this record.
  std::string changed_by;  // "": nobody said.
};
// The newest first, which is the job as it is; nothing when there is no such job. Reads the store.
Result<std::vector<JobVersion>> list_versions(const store::Reader& reader, const std::string& name);

}  // namespace dkron::state
