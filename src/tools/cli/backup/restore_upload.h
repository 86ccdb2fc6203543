// Sends a snapshot to a running cluster (core/state/backup/restore_step.h). The calls block, and
// continue across a change of leader.
#pragma once

#include "core/archive/selection.h"
#include "tools/cli/api_command.h"

namespace dkron::cli {

// Replaces the cluster's state.
Result<void> upload_whole_snapshot(const ApiClient& client, const Path& file);
// `file` has at least the selected rows. After an error, the earlier steps remain in effect.
Result<void> upload_selection(const ApiClient& client, const Path& file,
                              const archive::Selection& selection);

}  // namespace dkron::cli
