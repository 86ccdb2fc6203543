// A pipeline run in the three sizes in which the API returns it. Worker threads only.
#pragma once

#include <cstdint>
#include <string>

#include "roles/api/history/pipeline_view.h"

namespace dkron::api {

enum class PipelineDetail : std::uint8_t {
  Summary,  // The schema PipelineRunSummary.
  Listed,   // PipelineRun, with its first steps.
  Full,     // Also with values, and with the changes to its jobs.
};

Result<std::string> pipeline_run_json(const store::Reader& reader, const auth::Principal& caller,
                                      const store::PipelineRun& run, PipelineDetail detail,
                                      Instant now);

}  // namespace dkron::api
