// The words of an incident about jobs. Reads the disk: worker threads only.
#pragma once

#include <string_view>

#include "roles/api/owed/owed_view.h"
#include "roles/leader/incidents/problem.h"

namespace dkron::api {

// The key of the incident that the entry shares with other jobs. Empty if it has its own cause.
std::string_view shared_incident_of(const OwedView& view, const state::OwedEntry& entry);

// See leader::JobProblems::describe().
Result<leader::IncidentText> describe_problems(const store::Reader& reader,
                                               const alerts::Destination& destination,
                                               std::string_view key,
                                               const leader::ProblemRefs& problems, Instant now);

}  // namespace dkron::api
