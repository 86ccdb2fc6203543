#include "core/state/features.h"

#include <array>

namespace dkron::state {
namespace {

// features_test.cpp fails when store::JobDefinition gets a field that is not listed here.
constexpr std::array kAddedJobFields{
    JobField{"secrets", 5, true, [](const model::Job& job) { return !job.secrets.empty(); }},
    JobField{"stop_on_failure", 7, false,
             [](const model::Job& job) { return job.stop_on_failure; }},
    JobField{"disable_after_failures", 7, false,
             [](const model::Job& job) { return job.disable_after_failures != 0; }},
    JobField{"expect_success_within", 7, false,
             [](const model::Job& job) { return job.expect_success_within != Duration(0); }},
    JobField{"wait_for_node", 7, false,
             [](const model::Job& job) { return job.wait_for_node != Duration(0); }}};

Requirement requirement_of_field(const JobField& field) {
  return {field.since, "the job field \"" + std::string(field.name) + "\""};
}

}  // namespace

Result<void> check_supported(ClusterVersion version) {
  if (version <= kMaxClusterVersion) return {};
  return fail(ErrorCode::Unsupported, "the cluster is at version " + std::to_string(version) +
                                          ", but this build of dkron supports only up to " +
                                          std::to_string(kMaxClusterVersion) +
                                          "; upgrade this server");
}

std::span<const JobField> added_job_fields() {
  return kAddedJobFields;
}

Requirement requirement_to_save(const model::Job& job, std::span<const JobField> fields) {
  Requirement highest;
  const auto schedule = model::parse_schedule(job, TimeZone::utc());
  const auto zone = TimeZone::load(job.timezone);
  if (schedule && schedule->is_extended()) highest = {4, "the syntax of this schedule"};
  if (zone && !zone->is_spelled_exactly()) highest = {4, "a time zone name in another case"};
  for (const JobField& field : fields) {
    if (field.is_set(job)) highest.raise_to(requirement_of_field(field));
  }
  return highest;
}

Requirement requirement_to_run(const model::Job& job, std::span<const JobField> fields) {
  Requirement highest;
  for (const JobField& field : fields) {
    if (field.is_read_by_nodes && field.is_set(job)) highest.raise_to(requirement_of_field(field));
  }
  return highest;
}

}  // namespace dkron::state
