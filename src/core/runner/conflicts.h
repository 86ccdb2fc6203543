// Finds the runs, in progress or queued, that a launch of an exclusive job would conflict with.
//
// The apply rules make the binding decision. The leader looks ahead so that it can delay a launch
// that they would skip. Reads the disk: worker threads only.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "domain/model/jobs/job.h"
#include "storage/store/store.h"

namespace dkron::runner {

struct Conflicts {
  bool is_everywhere = false;
  std::set<std::string> nodes{};  // Those that are taken, for the concurrency scope `node`.
  // The job and the others with its concurrency key, by uid, with the version that was read.
  std::map<std::uint64_t, std::uint64_t> versions{};
};

Result<Conflicts> read_conflicts(const store::Reader& reader, const model::Job& job);

}  // namespace dkron::runner
