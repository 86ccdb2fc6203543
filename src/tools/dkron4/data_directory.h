// The jobs in the data directory of a Dkron 4 server, for `dkron import`.
//
// The newest snapshot, and what the log behind it did to the jobs, whether it was committed or not:
// as Dkron 4's own recovery reads it. Jobs have their counters, status, last times and next
// scheduled time. Blocks on the disk; reads only.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "domain/model/execution.h"
#include "domain/model/jobs/job.h"
#include "lib/base/error.h"
#include "lib/base/file.h"
#include "tools/dkron4/raft_directory.h"

namespace dkron::dkron4 {

struct Contents {
  std::map<std::string, model::Job> jobs;
  std::map<std::string, std::vector<model::Execution>> executions;  // Finished ones, by job.
  std::vector<std::string> unreadable;  // Rows that could not be read, and why.
  RaftState raft;
};

bool is_data_directory(const Path& directory);

Result<Contents> read_data_directory(const Path& directory);

}  // namespace dkron::dkron4
