// Checks the names of a file's keys and of DKRON_ variables.
//
// Ignoring a misspelled setting, such as acl_enabled, would leave the node without what its author
// asked for, so that prevents a start. Any other unknown key is a warning, because files are shared
// with other programs and releases. Pure function, thread-safe.
#pragma once

#include "domain/config/config.h"
#include "domain/config/file.h"

namespace dkron::config {

// Adds to Loaded::key_changes and Loaded::warnings.
void check_keys(const Sources& sources, const FileValues& file, Loaded* loaded);

}  // namespace dkron::config
