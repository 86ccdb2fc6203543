// The file of a recovery kit. Blocking.
#pragma once

#include <string>

#include "lib/base/file.h"
#include "trust.pb.h"

namespace dkron::cli {

// "-" is standard input.
Result<store::RecoveryKit> read_kit_file(const std::string& file);
// Only the caller can read the file. Conflict if it exists with other contents.
Result<void> write_kit_file(const Path& file, const std::string& text);

}  // namespace dkron::cli
