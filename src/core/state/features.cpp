#include "core/state/features.h"

#include <vector>

#include "domain/model/jobs/job_fields.h"

namespace dkron::state {

Requirement requirement_of_field(const JobField& field) {
  if (field.name == "is_confined") return {field.since, "a file setting in a confined token's job"};
  return {field.since, "the job field \"" + std::string(field.name) + "\""};
}

Result<void> check_supported(ClusterVersion version) {
  if (version <= kMaxClusterVersion) return {};
  return fail(ErrorCode::Unsupported, "the cluster is at version " + std::to_string(version) +
                                          ", but this build of dkron supports only up to " +
                                          std::to_string(kMaxClusterVersion) +
                                          "; upgrade this server");
}

std::span<const JobField> added_job_fields() {
  static const std::vector<JobField> added = [] {
    std::vector<JobField> fields;
    for (const model::JobField& row : model::job_fields()) {
      const bool is_in_definition = !row.has(model::kComputed) || row.has(model::kReadByNodes);
      if (row.since > kFirstClusterVersion && is_in_definition)
        fields.push_back({row.name, row.since, row.has(model::kReadByNodes), row.is_set});
    }
    return fields;
  }();
  return added;
}

Requirement requirement_to_save(const model::Job& job, std::span<const JobField> fields) {
  Requirement highest;
  for (const JobField& field : fields) {
    if (field.is_set(job)) highest.raise_to(requirement_of_field(field));
  }
  return highest;
}

}  // namespace dkron::state
