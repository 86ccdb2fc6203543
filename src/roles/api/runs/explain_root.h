// Explains a step by the ledger of its pipeline's root, because a time for which the root did not
// start has no pipeline run. Reads the disk: worker threads only.
#pragma once

#include <string>
#include <vector>

#include "domain/auth/authorize.h"
#include "domain/model/jobs/job.h"
#include "storage/store/store.h"

namespace dkron::api {

struct UnstartedRoot {
  std::string job;
  Instant time;
  std::string text;  // Sentences about the step.
};

// The roots above the step whose latest scheduled time up to `at` has no regular run.
Result<std::vector<UnstartedRoot>> find_unstarted_roots(const store::Reader& reader,
                                                        const auth::Principal& caller,
                                                        const model::Job& step, Instant at,
                                                        Instant now);

}  // namespace dkron::api
