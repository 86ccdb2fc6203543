// The problems of jobs for incidents. They come from the attention list, so that an alert and
// `dkron status` give the same cause and the same next step.
#pragma once

#include "roles/leader/incidents/problem.h"

namespace dkron::api {

// It has no state, and lives as long as the process.
const leader::JobProblems& job_problems();

}  // namespace dkron::api
