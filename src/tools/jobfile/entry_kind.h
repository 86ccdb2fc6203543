// Tells why an entry of a job file has no valid `kind`, so that it is not blamed on the schedule
// that a job would need. Pure functions.
#pragma once

#include <string>
#include <vector>

#include "lib/base/error.h"
#include "lib/codec/json.h"

namespace dkron::jobfile {

// For a map that is about to be read as a job. Fails if it was meant to be something else. An
// unknown kind of what is clearly a job only causes a warning, because releases have accepted it.
Result<void> check_entry_is_job(const codec::JsonValue& entry, std::vector<std::string>* warnings);

}  // namespace dkron::jobfile
