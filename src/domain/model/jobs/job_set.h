// A set is the jobs that were applied under one name, and that a prune may delete.
#pragma once

namespace dkron::model {

// The metadata key that holds the name of a job's set.
inline constexpr const char* kSetKey = "dkron_set";

}  // namespace dkron::model
