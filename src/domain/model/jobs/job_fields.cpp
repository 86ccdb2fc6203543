#include "domain/model/jobs/job_fields.h"

#include <algorithm>
#include <cstddef>

#include "lib/base/text/edit_distance.h"
#include "lib/base/text/go_text.h"

namespace dkron::model {
namespace {

// The fields that a client can set.
constexpr std::string_view kSettableFields[] = {"name",
                                                "displayname",
                                                "timezone",
                                                "schedule",
                                                "owner",
                                                "owner_email",
                                                "disabled",
                                                "tags",
                                                "metadata",
                                                "retries",
                                                "parent_job",
                                                "processors",
                                                "concurrency",
                                                "executor",
                                                "executor_config",
                                                "ephemeral",
                                                "expires_at",
                                                "starts_at",
                                                "dst_policy",
                                                "missed_runs",
                                                "keep_executions",
                                                "retry",
                                                "retry_on",
                                                "retry_node",
                                                "max_run_time",
                                                "notify_on",
                                                "late_after",
                                                "too_long_after",
                                                "only_on",
                                                "not_on",
                                                "parents",
                                                "parents_needed",
                                                "jitter",
                                                "on_parent",
                                                "inputs",
                                                "concurrency_scope",
                                                "secrets",
                                                "concurrency_key",
                                                "stop_on_failure",
                                                "disable_after_failures",
                                                "expect_success_within",
                                                "wait_for_node"};

constexpr std::string_view kComputedFields[] = {
    "success_count",        "error_count",     "last_success",   "last_error",
    "last_missed",          "status",          "next",           "dependent_jobs",
    "consecutive_failures", "disabled_reason", "success_overdue"};

}  // namespace

bool is_job_field(std::string_view name) {
  return std::ranges::count(kSettableFields, name) + std::ranges::count(kComputedFields, name) > 0;
}

std::string unknown_field_warning(std::string_view name) {
  std::size_t limit = name.size() <= 4 ? 2 : 3;
  std::string_view closest;
  for (const std::string_view field : kSettableFields) {
    const std::size_t distance = edit_distance(name, field);
    if (distance >= limit) continue;
    limit = distance;
    closest = field;
  }
  const std::string text = "unknown field " + go::quote(name) + " is ignored";
  return closest.empty() ? text : text + "; did you mean " + go::quote(closest) + "?";
}

}  // namespace dkron::model
