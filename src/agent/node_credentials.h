// Lists the files from which this node takes credentials. It reads the environment, but no file.
#pragma once

#include <vector>

#include "domain/config/config.h"
#include "roles/node/credential_files.h"

namespace dkron::agent {

// `config_file` is empty if the node has none.
std::vector<node::CredentialFile> list_credential_files(const config::Config& config,
                                                        const Path& config_file);

}  // namespace dkron::agent
