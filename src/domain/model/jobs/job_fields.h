// The names of a job's JSON fields. Pure functions, thread-safe.
#pragma once

#include <string>
#include <string_view>

namespace dkron::model {

// Settable or computed; `name` is in lower case.
bool is_job_field(std::string_view name);
// Suggests the closest field within two edits, or within one edit for a short name.
std::string unknown_field_warning(std::string_view name);

}  // namespace dkron::model
