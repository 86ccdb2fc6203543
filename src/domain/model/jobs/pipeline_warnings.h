// Warnings about a job that follow from the jobs above or below it. Each looks at a bounded number
// of jobs, so that saving a whole pipeline stays linear. Pure functions, thread-safe.
#pragma once

#include <cstddef>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "domain/model/jobs/job.h"

namespace dkron::model {

inline constexpr std::size_t kSupportedPipelineSteps = 5'000;

// For `on_parent: always` below a step that a failure can keep from running.
using FindDefinition = std::function<std::optional<Job>(const std::string& name)>;
std::optional<std::string> find_blocking_warning(const Job& job, const FindDefinition& find);
// For `finish_by` on a step whose roots have no schedule.
std::optional<std::string> find_deadline_warning(const Job& job, const FindDefinition& find);

using ListChildren = std::function<std::vector<std::string>(const std::string& name)>;
std::optional<std::string> find_size_warning(const std::string& root, const ListChildren& children);

// For inputs to which a root and one of its steps give different defaults; `job` is either of them.
// A notice names the other job only if it `is_shown`.
struct PipelineLookups {
  FindDefinition find;
  ListChildren children;
  std::function<bool(const std::string& name)> is_shown;
};
std::vector<std::string> find_default_notices(const Job& job, const PipelineLookups& lookups);
bool has_input_defaults(const Job& job);

}  // namespace dkron::model
