#include "core/state/features.h"

#include <vector>

#include "domain/model/jobs/job_fields.h"
#include "domain/model/news.h"
#include "lib/base/text/go_text.h"

namespace dkron::state {

Requirement requirement_of_field(const JobField& field) {
  if (field.name == "is_confined") return {field.since, "a file setting in a confined token's job"};
  return {field.since, "the job field \"" + std::string(field.name) + "\""};
}

// An older node would ignore these settings, and send the request without their headers.
Requirement requirement_of_http(const model::Job& job) {
  if (job.executor != "http") return {};
  const std::string key = "signingSecret";
  const auto& config = job.executor_config;
  if (config && config->contains("runHeaders") &&
      go::parse_bool(config->at("runHeaders")).value_or(false))
    return {9, "the http setting \"runHeaders\""};
  const bool is_literal = config && config->contains(key) && !config->at(key).empty();
  if (!is_literal && !job.secrets.config.contains(key)) return {};
  return {9, "the http setting \"signingSecret\""};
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
  const auto schedule = model::parse_schedule(job, TimeZone::utc());
  const auto zone = TimeZone::load(job.timezone);
  if (schedule && schedule->is_extended()) highest = {4, "the syntax of this schedule"};
  if (zone && !zone->is_spelled_exactly()) highest = {4, "a time zone name in another case"};
  highest.raise_to(requirement_of_http(job));
  if (job.on_parent == "finally") highest.raise_to({kPipelineGraphVersion, "on_parent: finally"});
  for (const std::string& word : job.notify_on) {
    if (model::parse_news(word) >= model::News::PipelineFailed)
      highest.raise_to({kOutboxVersion, "the event " + word});
  }
  for (const JobField& field : fields) {
    if (field.is_set(job)) highest.raise_to(requirement_of_field(field));
  }
  return highest;
}

}  // namespace dkron::state
