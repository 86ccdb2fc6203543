// The mark on a data directory whose recovery was refused because the old cluster had a leader.
//
// It outlives the process, or an automatic restart could complete the recovery while the cluster is
// unreachable for a moment. Recovering or emptying the directory removes it. Release 0.1.0 also put
// it on servers that are fenced today. All calls block on the disk.
#pragma once

#include <string>

#include "lib/base/error.h"
#include "lib/base/file.h"

namespace dkron::recover {

// `reason` is told at every start. Logs when it cannot be written.
void mark_outdated(const Path& data_directory, const std::string& reason);

bool is_marked_outdated(const Path& data_directory);

// Conflict, with the reason, when there is a mark.
Result<void> check_not_outdated(const Path& data_directory);

}  // namespace dkron::recover
