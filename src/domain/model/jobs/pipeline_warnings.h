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

}  // namespace dkron::model
