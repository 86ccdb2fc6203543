// The checks of a state as a whole. A fault has one of these kinds:
//
//   repeat        A part starts that has succeeded or is marked, and nobody has asked for that.
//   values        A step starts without the input, or without a real value of a step above it.
//   undone        Finishing all that is owed leaves a part undone.
//   stuck         Finishing all that is owed does not empty the list.
//   cleanup       A step above a `finally` step has run after it.
//   reopened      A report lists work that had succeeded, or was marked or dismissed.
//   report-order  Two orders of the same reports give different states.
//   mark-refused  A mark is refused for max_active_runs.
//   same-id       Two executions of a job have the same ID.
//   invariant     check_invariants() fails.
#pragma once

#include <map>
#include <string>

#include "world.h"

namespace dkron::checker {

// The faults, by kind. With `shows`, it prints each state that it passes through.
std::map<std::string, std::string> judge(const World& world, bool shows);

}  // namespace dkron::checker
