// Finds the runs, in progress or queued, that a launch of an exclusive job would conflict with.
//
// The apply rules make the binding decision. The leader looks ahead so that it does not keep
// proposing a launch that they refuse. Reads the disk: worker threads only.
#pragma once

#include <set>
#include <string>

#include "domain/model/jobs/job.h"
#include "storage/store/store.h"

namespace dkron::runner {

struct Conflicts {
  bool is_everywhere = false;
  std::set<std::string> nodes{};  // Those that are taken, for the concurrency scope `node`.
};

Result<Conflicts> read_conflicts(const store::Reader& reader, const model::Job& job);

}  // namespace dkron::runner
