// What the commands in Dkron 4's log do to a job's counters, status, last times and executions.
//
// Pure functions.
#pragma once

#include <vector>

#include "domain/model/execution.h"
#include "domain/model/jobs/job.h"

namespace dkron::dkron4 {

// `job` replaces `stored`. Its `next` is zero if only the server's clock could tell.
void keep_results(const model::Job& stored, model::Job* job);
void clear_results(model::Job* job);
// An execution that is already in `executions` is not counted again. Keeps the newest 100.
void record_result(model::Execution execution, model::Job* job,
                   std::vector<model::Execution>* executions);

}  // namespace dkron::dkron4
