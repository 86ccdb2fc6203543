// Between the model's structs and the protobuf messages on disk and in the log (proto/store.proto).
//
// The only place that knows both. Pure functions, thread-safe.
#pragma once

#include <string>
#include <vector>

#include "domain/model/execution.h"
#include "domain/model/jobs/job.h"
#include "store.pb.h"

namespace dkron::model {

// The zero Instant and an absent message stand for each other.
void set_time(store::Time* message, Instant t);
Instant get_time(const store::Time& message);

store::JobDefinition to_definition(const Job& job);
// A job's default missed-run window as the definition stores it, and as it applies.
Duration stored_default_window(const Job& job);
Duration default_window_of(const store::JobDefinition& definition);
// The computed part that a restore takes over.
store::JobState to_restored(const Job& job);
// Of `parent_job` and `parents`, which exclude each other.
std::vector<std::string> parents_of(const store::JobDefinition& definition);
// Fills the user's part and uid, revisions.
void read_definition(const store::JobDefinition& definition, Job* job);
// Fills the computed part.
void read_state(const store::JobState& state, Job* job);
Job to_job(const store::JobDefinition& definition, const store::JobState& state);

store::Execution to_row(const Execution& execution);  // Without the output.
Execution to_execution(const store::Execution& row, std::string output);

}  // namespace dkron::model
