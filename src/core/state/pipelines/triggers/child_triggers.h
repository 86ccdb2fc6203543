// Triggers a job's children by its current dependencies, for a run that has no stored graph.
//
// That is a run that began before its job had children, and every run up to cluster version 9.
// Raft thread only.
#pragma once

#include <functional>
#include <string>

#include "core/state/subject.h"
#include "core/state/txn.h"

namespace dkron::state {

// Records that a run of `parent` has ended as `child` needs it. Returns whether it was the last.
Result<bool> gather_parent(Txn& txn, const store::JobDefinition& child, const std::string& parent,
                           const store::Root& root);

// `starts` decides about each child that follows the run's outcome.
using ChildRule = std::function<Result<bool>(const store::JobDefinition& child)>;
Result<void> trigger_children(Txn& txn, const EndedRun& ended, const ChildRule& starts);

// Each child starts once it has gathered its parents.
Result<void> trigger_without_pipeline(Txn& txn, const EndedRun& ended);

}  // namespace dkron::state
