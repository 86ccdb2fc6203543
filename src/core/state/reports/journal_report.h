// The run report of a node, from what its journal knows. Reads the disk: worker threads only.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "core/state/changes.h"
#include "core/state/start/doubt.h"
#include "domain/model/known_run.h"
#include "reports.pb.h"
#include "storage/store/store.h"

namespace dkron::state {

// The pages with what the state lacks. None has `is_last` while the node is running something that
// the old servers launched, because that result is still to be reported.
Result<std::vector<store::ReportRunsCommand>> plan_journal_report(
    const store::Reader& reader, const std::string& node, const std::vector<model::KnownRun>& runs,
    Instant now);

// The journal for a command that says that `runs` have been recalled. Nullopt if it may have
// forgotten runs of the lost history.
std::optional<store::RecordJournalsCommand::Journal> describe_journal(
    const LostHistory& lost, const RunTarget& node, const std::vector<model::KnownRun>& runs);
// The same once the pages are committed, with the jobs whose runs the state has not taken in.
Result<std::optional<store::RecordJournalsCommand::Journal>> describe_reported_journal(
    const store::Reader& reader, const RunTarget& node, const std::vector<model::KnownRun>& runs);

}  // namespace dkron::state
