// What `explain` predicts about a scheduled time that has not started. Worker threads only.
#pragma once

#include <cstdint>
#include <string>

#include "core/state/start/facts.h"
#include "domain/auth/authorize.h"

namespace dkron::api {

// A sentence, with a leading space, if the time would be skipped once the scheduler reaches it.
// Otherwise empty. `kind` is Scheduled or Queued.
Result<std::string> explain_coming_skip(const store::Reader& reader, std::uint64_t uid,
                                        state::RunKind kind, Instant time, Instant now);

// How to meet the need for which a time was skipped, and then run it. Empty for any other row.
Result<std::string> read_skip_advice(const store::Reader& reader, const model::Job& job,
                                     const store::LedgerRow& row, Instant time);
// Sentences about the needs that are not met for a time that is waiting or still to come.
Result<std::string> explain_needs(const store::Reader& reader, const auth::Principal& caller,
                                  const model::Job& job, Instant time, Instant now);
// A sentence, after a space, if the time is owed although the job itself has done its part.
Result<std::string> explain_owed_steps(const store::Reader& reader, const model::Job& job,
                                       Instant time);

}  // namespace dkron::api
