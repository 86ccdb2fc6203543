// Lets routes accept the value of DKRON_RUN_ID wherever they take a run.
//
// The value is replaced by the run's number before the route's own handler sees it.
#pragma once

#include <string>

#include "roles/api/handlers.h"
#include "roles/api/runs/run_id.h"

namespace dkron::api {

// The runs of other jobs that a route accepts.
enum class RunScope {
  Job,      // Only that of a root above the job, which is also the number of the pipeline run.
  Pipeline  // That of any step in a pipeline run of the job.
};

// For a route whose parameters are a job and a run. Main loop.
RouteHandler taking_run(const Services& services, RunScope scope, RouteHandler handler);

// Finds the job and the run of a hash: in `named_job`, which may be empty, or else in the jobs that
// the caller may read. Any other ID is returned as it is. Worker threads only.
Result<RunId> resolve_run_hash(const Services& services, const auth::Principal& caller, RunId id,
                               const std::string& named_job);

// The error for a run that belongs to another job than the named one.
std::unexpected<Error> run_of_other_job(const RunId& id, const std::string& named_job);

}  // namespace dkron::api
