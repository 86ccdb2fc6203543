// What a run knows about the pipeline run that it is a step of.
#pragma once

#include <cstddef>
#include <map>
#include <memory>
#include <set>
#include <string>

#include "lib/base/time.h"

namespace dkron::model {

// Named values that a job passes to its children.
using Values = std::map<std::string, std::string>;
// For one run. The size includes the names.
inline constexpr std::size_t kValuesLimit = 32;
inline constexpr std::size_t kValuesLimitBytes = 4'096;
// Of max_active_runs, and of the runs of one root that wait for each other in a catch-up.
inline constexpr std::size_t kActiveRunsLimit = 1'000;

struct PipelineContext {
  bool has_children = false;
  Instant scheduled_at{};  // Of the root; zero if that was run manually.
  Values values{};         // From the steps above it.
  // A node that cannot pass them on may run it. Only the leader knows this.
  bool has_optional_values = false;
  // The run's inputs that are only defaults of the root. Any other source of the variable wins.
  std::set<std::string> fallback_inputs{};
};
using PipelineContextPtr = std::shared_ptr<const PipelineContext>;

}  // namespace dkron::model
