// A data directory for an agent that cannot write to the default one.
//
// A Dkron 4 agent needs no disk, so it is often started in / or on a read-only file system. The
// name of the directory depends only on the user and on the agent's identity, so a restarted agent
// finds its journal again for as long as the machine keeps the directory. Blocks on the disk.
#pragma once

#include <string>
#include <vector>

#include "domain/config/config.h"
#include "lib/base/error.h"
#include "lib/base/file.h"

namespace dkron::agent {

struct PrivateDirectory {
  Path path;
  UniqueFd lock;  // While it is open, systemd-tmpfiles does not clean the directory.
};

// Creates or opens the first of them that only this user can access.
Result<PrivateDirectory> open_private_directory(const std::vector<Path>& candidates);
// In the first of `parents` where that works. `identity` tells the agents of a user apart.
Result<PrivateDirectory> open_temporary_data_dir(const std::vector<Path>& parents,
                                                 const std::string& identity);

// Changes data-dir, with a warning, if it is the default of an agent and cannot be written. Returns
// the lock, which is not open if nothing was changed.
Result<UniqueFd> replace_unwritable_data_dir(const config::Sources& sources,
                                             config::Loaded* loaded);

}  // namespace dkron::agent
