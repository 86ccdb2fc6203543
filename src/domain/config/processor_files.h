// The files dkron-processor-NAME.yml, in which Dkron Pro's processors find their servers and
// credentials. A job names one of a file's entries. Blocking, thread-safe.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "lib/base/file.h"

namespace dkron::config {

using ProcessorEntry = std::map<std::string, std::string>;  // Keys are in lower case.

struct ProcessorFile {
  std::map<std::string, ProcessorEntry> entries{};  // Names are in lower case.
  std::vector<std::string> variables{};             // Those that its values refer to.
  std::string fault{};                              // Why the file cannot be used.
};
using ProcessorFiles = std::map<std::string, ProcessorFile>;  // By processor.

// Looks in the directory of `given_file`, or else wherever dkron.yml may be. A mistake is only a
// warning, because it affects only the jobs that need that entry.
ProcessorFiles read_processor_files(const std::optional<Path>& given_file, const Path& home,
                                    const Path& working_directory,
                                    std::vector<std::string>* warnings);

}  // namespace dkron::config
