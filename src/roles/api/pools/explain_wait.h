// The sentences of `explain` about waiting for a slot. Each starts with a space, or is empty.
//
// Reads the disk: worker threads only.
#pragma once

#include <string>

#include "domain/model/jobs/job.h"
#include "storage/store/store.h"
#include "store.pb.h"

namespace dkron::api {

// How long the run of this row waited, and for what.
std::string explain_past_wait(const store::LedgerRow& row);
// The oldest manual or dependent run that is waiting now. Such runs have no ledger row.
Result<std::string> explain_unscheduled_wait(const store::Reader& reader, const model::Job& job);
// The last run up to `at`, if it was manual or dependent, and was dropped or delayed.
Result<std::string> explain_unscheduled_run(const store::Reader& reader, const model::Job& job,
                                            Instant at);

}  // namespace dkron::api
