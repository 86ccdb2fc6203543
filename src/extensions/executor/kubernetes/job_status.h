// What the Job controller reports in a Job's status and in its events. Pure functions, thread-safe.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace dkron::executor {

struct JobStatus {
  bool is_complete = false;
  std::optional<std::string> failure;  // "the Job failed: ..."
};

JobStatus read_job_status(std::string_view job_json);

// Why the API server refused to create the Job's pod.
struct PodRefusal {
  std::string message;        // Empty if it has not.
  bool is_permanent = false;  // Unlike a quota that is used up, or a webhook that is down.
};

// The path of the events for read_pod_refusal(), within the namespace.
std::string pod_refusals_path(const std::string& job_name);
PodRefusal read_pod_refusal(std::string_view events_json);

}  // namespace dkron::executor
