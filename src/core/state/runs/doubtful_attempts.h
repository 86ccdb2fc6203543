// What a lost history (start/doubt.h) means for the attempts of runs that are in progress.
//
// Reads the disk: worker threads and the Raft thread only.
#pragma once

#include <optional>
#include <vector>

#include "core/state/start/doubt.h"

namespace dkron::state {

// From when on the lost servers could have started the retry that the target waits for. Nullopt if
// they could not, or if the job's retry_on consents to a repeat.
Result<std::optional<Instant>> find_retry_chance(const store::Reader& reader,
                                                 const store::JobDefinition& job,
                                                 const store::OpenGroup& run,
                                                 const store::Target& target, Instant now);

// Whether these attempts of a finished run lack nothing but a retry that did not start here.
bool has_withheld_retry(const std::vector<store::Execution>& attempts);

// The lost servers may have moved an attempt that never reached its node. This gives such attempts
// a start time, with which a node that does not know them reports them as lost.
Result<void> bar_moved_attempts(const store::Reader& reader, Instant now,
                                std::vector<store::OpenGroup>* runs);

}  // namespace dkron::state
