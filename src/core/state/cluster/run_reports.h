// Who has reported its runs since the last recovery (reports/rules.h).
//
// The servers that a recovery excluded may only be cut off, and then run the jobs until they are
// fenced. Reads the disk: worker threads and the Raft thread only.
#pragma once

#include <string>
#include <string_view>

#include "storage/store/store.h"

namespace dkron::state {

inline constexpr std::string_view kRunReportsKey = "m/run-reports";
// An empty row for each node whose journal has been recorded.
inline constexpr std::string_view kReportedNodeRows = "m/run-reports/";

Result<bool> has_node_reported(const store::Reader& reader, const std::string& node);

// Whether the scheduler is in the pause of a recovery whose reports are not complete.
Result<bool> is_paused_without_reports(const store::Reader& reader);

// Whether, in addition, a lost region or a fenced server may have run the pause's scheduled times
// without having reported that. A resume then launches none of them.
Result<bool> awaits_run_reports(const store::Reader& reader);

}  // namespace dkron::state
