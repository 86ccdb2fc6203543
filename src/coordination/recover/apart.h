// Servers of one cluster that hold different histories: some were recovered apart from each other,
// or have missed a recovery.
//
// No rule says which one is right, so people have to see what each holds that the other does not.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "coordination/recover/inspect.h"

namespace dkron::recover {

// Whether one of them began anew beside the other.
bool are_apart(const Inspection& a, const Inspection& b);

// The last entry of the old cluster's log that both hold, when one of them has missed the recovery
// that the other has gone through; 0 when it has missed several, since that cannot be told.
std::uint64_t common_with_older(const Inspection& a, const Inspection& b);

// What the histories hold, and what to do. Empty when there is only one.
std::string describe_histories(const std::vector<Inspection>& reports);

}  // namespace dkron::recover
