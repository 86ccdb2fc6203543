// The directory in which jobs start, and its distance from the node's own files. Blocks briefly.
#pragma once

#include "coordination/cluster/health/finding.h"
#include "domain/config/config.h"
#include "lib/base/error.h"

namespace dkron::agent {

// Refuses a job-dir that overlaps the node's data or credentials. Changes nothing.
Result<void> check_job_directory(const config::Config& config);

// Creates and returns job-dir, or, for a node that began with one, initial-job-dir or its default.
// Empty: jobs start in the node's working directory. Must precede the creation of the run journal.
Result<Path> open_job_directory(const config::Config& config);

// For a node without a job directory, given its working directory and HOME.
cluster::Findings check_job_defaults(const config::Config& config, const Path& working_directory,
                                     const Path& home);

}  // namespace dkron::agent
