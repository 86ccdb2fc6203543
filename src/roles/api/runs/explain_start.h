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

// Like state::advise_on_need(), but it knows when a manual run would leave the needed time owed.
Result<std::string> read_need_advice(const store::Reader& reader, const store::NeedStatus& need);
// Sentences about the needs that are not met for a time that is waiting or still to come.
Result<std::string> explain_needs(const store::Reader& reader, const auth::Principal& caller,
                                  const model::Job& job, Instant time, Instant now);

}  // namespace dkron::api
