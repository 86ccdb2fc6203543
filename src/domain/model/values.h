// Reads the values that a run passes to its children (docs/values.md). Errors never quote a value.
//
// Pure functions, thread-safe.
#pragma once

#include <string_view>

#include "domain/model/jobs/job.h"
#include "domain/model/pipeline_context.h"
#include "lib/base/error.h"

namespace dkron::model {

// The format of $DKRON_OUTPUT: `name=value` lines and `name<<DELIMITER` blocks.
Result<Values> parse_values(std::string_view text);

// The job field `outputs`.
Result<void> validate_outputs(const StringMap& pointers);
// Looks the pointers up in the output if that is JSON, or else in its last line.
Result<Values> select_values(const StringMap& pointers, std::string_view output);
// Whether it seems to contain an object or an array, which may be incomplete.
bool resembles_json(std::string_view output);

// Checks the names, the encoding and the limits of one run's values.
Result<void> validate_values(const Values& values);

}  // namespace dkron::model
