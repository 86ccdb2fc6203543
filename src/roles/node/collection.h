// Collection: reads the output and the values of a finished run. Blocks; any thread.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "domain/model/jobs/job.h"
#include "roles/node/disk.h"

namespace dkron::node {

struct Collection {
  RunKey key;
  executor::RunResult result;
  bool has_children = false;
  model::StringMap outputs;
  std::vector<std::string> secrets;
  bool has_lost_secrets = false;  // The node has restarted since the run received them.

  // As Disk::collect(). If a successful run has invalid values, the output starts with their error.
  // A failed run keeps its own error, and passes on what its file holds if that is valid.
  std::optional<Disk::Collected> read(const Disk& disk, bool may_wait) const;
};

}  // namespace dkron::node
