// The run report of a node, from what its journal knows. Reads the disk: worker threads only.
#pragma once

#include <string>
#include <vector>

#include "domain/model/known_run.h"
#include "reports.pb.h"
#include "storage/store/store.h"

namespace dkron::state {

// The pages with what the state lacks. None has `is_last` while the node is running something that
// the old servers launched, because that result is still to be reported.
Result<std::vector<store::ReportRunsCommand>> plan_journal_report(
    const store::Reader& reader, const std::string& node, const std::vector<model::KnownRun>& runs,
    Instant now);

}  // namespace dkron::state
