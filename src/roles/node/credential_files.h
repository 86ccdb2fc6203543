// The files that hold a node's credentials, and the check that keeps confined jobs away from them.
//
// Files are compared by their identity on the disk, so links and other spellings make no
// difference. The check reads the file system: worker threads only.
#pragma once

#include <string>
#include <vector>

#include "extensions/executor/file_settings.h"
#include "lib/base/error.h"
#include "lib/base/file.h"

namespace dkron::node {

struct CredentialFile {
  Path path;         // A directory stands for all that it contains. It need not exist.
  std::string noun;  // Completes "the node's ...".
};

// Also refuses /proc, the files of processors, and the certificate of any server or agent. An error
// names the setting but not its value, which may be part of a secret.
Result<void> check_confined_files(const std::vector<CredentialFile>& credentials,
                                  const std::vector<executor::NamedFile>& files);

}  // namespace dkron::node
