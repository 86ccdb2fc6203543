// Whether steps get the values that their settings name, when a mark or a backfill leaves out a
// step above them. Without its value, a command such as `rm -r /srv/$DKRON_VALUE_dir` does harm.
// Worker threads only.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "roles/api/history/pipeline_view.h"

namespace dkron::api {

// What a missing value leads to if no value of the marked job is known, as before its first
// success.
enum class UnknownValues : std::uint8_t { Warn, Refuse };

// Conflict if the marked job is known to produce a missing value. If it produces only others, that
// is a warning. The marked step must be one of the run's.
Result<void> check_mark_values(const PipelineView& view, const state::ResumeRequest& mark,
                               UnknownValues unknown, std::vector<std::string>* warnings);
// The same for the root, at a time that has no pipeline run.
Result<void> check_root_mark_values(const store::Reader& reader, const auth::Principal& caller,
                                    const state::ResumeRequest& mark);

// For a backfill that starts at `step`, which must be below the root. Conflict if a named value is
// not kept for one of the times. Otherwise it returns warnings about times that lack any values.
Result<std::vector<std::string>> check_backfill_values(const store::Reader& reader,
                                                       const auth::Principal& caller,
                                                       const std::string& root,
                                                       const std::string& step,
                                                       const std::vector<Instant>& times);

}  // namespace dkron::api
