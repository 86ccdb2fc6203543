// Whether the steps below a marked step get the values that their settings name. Without one, a
// command such as `rm -r /srv/$DKRON_VALUE_dir` does harm. Worker threads only.
#pragma once

#include <string>
#include <vector>

#include "roles/api/history/pipeline_view.h"

namespace dkron::api {

// Conflict if the marked job is known to produce a missing value. Any other missing value is a
// warning. The marked step must be one of the run's.
Result<void> check_mark_values(const PipelineView& view, const state::ResumeRequest& mark,
                               std::vector<std::string>* warnings);

}  // namespace dkron::api
