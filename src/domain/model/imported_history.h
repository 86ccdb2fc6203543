// Reads the history that a job had in another cluster, as Dkron 4's API writes it.
//
// Pure functions, thread-safe.
#pragma once

#include <cstddef>
#include <string_view>

#include "domain/model/execution.h"
#include "domain/model/jobs/job.h"
#include "lib/codec/json.h"

namespace dkron::model {

// Of one request, and with it of one replicated command.
inline constexpr std::size_t kImportedExecutionsLimit = 100;
inline constexpr std::size_t kImportedOutputLimitBytes = std::size_t{512} * 1024;

// With its counters, status, last times and `next`.
Result<Job> read_exported_job(const codec::JsonValue& value);
// Fields that Dkron 4 does not have are ignored.
Result<Execution> read_exported_execution(const codec::JsonValue& value);
// Null and the zero time, in any time zone, are the zero Instant. `name` is for the error.
Result<Instant> read_exported_time(const codec::JsonValue& value, std::string_view name);

// The newest time up to `until` that lies a whole number of intervals from the second of `anchor`.
Instant newest_in_phase(Instant anchor, Duration interval, Instant until);

}  // namespace dkron::model
