// What an entry of the log says about one job, for whoever looks into a failed seed.
#pragma once

#include <cstdint>
#include <string>

#include "history.h"
#include "lib/base/time.h"

namespace dkron::sim {

// The kind of the command and its fields, on one line.
std::string describe_command(const raft::Command& command);

// Prints each command of `entry` that names the job, or its uid, on stderr. `uid` 0: not known.
void trace_job(const Entry& entry, Duration now, const std::string& name, std::uint64_t uid);

}  // namespace dkron::sim
