// ValuesFile: the file $DKRON_OUTPUT, to which a process writes values for its job's children.
//
// The reaper owns it, because only the reaper still knows a run's secrets after the agent has
// restarted. When the process exits, it saves a masked copy next to the run's output file.
// Everything blocks. One thread at a time.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "lib/process/launch.h"

namespace dkron::process {

class ValuesFile {
 public:
  static constexpr std::size_t kLimitBytes = 65'536;

  // Creates the file and names it in the environment. If that fails, so do the process's writes.
  explicit ValuesFile(Prepared* prepared);
  ValuesFile(const ValuesFile&) = delete;
  ValuesFile& operator=(const ValuesFile&) = delete;
  ~ValuesFile();

  void save() const;

 private:
  Path path_;
  const Path saved_path_;
  const std::vector<std::string> mask_patterns_;
};

// The masked text; empty if the process wrote nothing.
Result<std::string> read_saved_values(const Path& output_path);
// The files that may exist next to the output file.
std::vector<Path> values_paths(const Path& output_path);

}  // namespace dkron::process
