// What a run knows about the pipeline run that it is a step of.
#pragma once

#include <cstddef>
#include <map>
#include <memory>
#include <string>

#include "lib/base/time.h"

namespace dkron::model {

// Named values that a job passes to its children.
using Values = std::map<std::string, std::string>;
// For one run. The size includes the names.
inline constexpr std::size_t kValuesLimit = 32;
inline constexpr std::size_t kValuesLimitBytes = 4'096;

struct PipelineContext {
  bool has_children = false;
  Instant scheduled_at{};  // Of the root; zero if that was run manually.
  Values values{};         // From its parents.
};
using PipelineContextPtr = std::shared_ptr<const PipelineContext>;

}  // namespace dkron::model
