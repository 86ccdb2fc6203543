// The directories and sockets of the leader that a job's processors write to. Only an
// administrator may choose them freely. Pure functions, thread-safe.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "domain/model/jobs/job.h"

namespace dkron::model {

// Where the processor `files` writes by default.
inline constexpr std::string_view kLogDirectory = "/var/log/dkron";

struct ProcessorPath {
  std::string processor;
  std::string setting;
  std::string value;
  friend bool operator==(const ProcessorPath&, const ProcessorPath&) = default;
};

// Directories outside kLogDirectory, and Unix sockets other than the system's log.
std::vector<ProcessorPath> find_privileged_paths(const Job& job);

}  // namespace dkron::model
