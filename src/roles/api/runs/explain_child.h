// Explains a dependent job by the runs of its parents. Reads the disk: worker threads only.
#pragma once

#include <string>

#include "domain/auth/authorize.h"
#include "domain/model/jobs/job.h"
#include "storage/store/store.h"
#include "store.pb.h"

namespace dkron::api {

struct ChildExplanation {
  std::string text{};
  Instant pipeline_at{};  // The root's time that it is about; zero if that is unknown.
  bool has_unstarted_root = false;
};

// Gives the job's outcome for the latest time of its pipeline up to `at`. If no pipeline run is
// stored, it names each parent's last run with its result, and the job's run that followed, if any.
Result<ChildExplanation> explain_child(const store::Reader& reader, const auth::Principal& caller,
                                       const model::Job& job, Instant at, Instant now);

// What to add to a row of the job's ledger if its pipeline run has been resumed; otherwise empty.
Result<std::string> explain_resumed_step(const store::Reader& reader, const auth::Principal& caller,
                                         const std::string& job, const store::LedgerRow& row);

}  // namespace dkron::api
