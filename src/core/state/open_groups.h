// OpenGroups: the rows of runs in progress, while starts and results are applied.
//
// One row holds all targets of a run. Parsing and writing it for each result would take quadratic
// time for a job on a thousand nodes, so consecutive starts and results share one parsed copy. The
// copy is written before any other command and at the end of the entry, which leaves the same bytes
// in the store. A start or result that is refused must not have changed its copy.
#pragma once

#include <cstdint>
#include <map>
#include <utility>

#include "storage/store/store.h"
#include "store.pb.h"

namespace dkron::state {

class OpenGroups {
 public:
  explicit OpenGroups(store::Batch& batch) : batch_(batch) {}

  // Whether put() defers its write. Turning it off writes what was deferred.
  void set_deferring(bool is_deferring);
  // Null if the run is not in progress. Valid until the next call.
  Result<store::OpenGroup*> edit(std::uint64_t uid, std::int64_t group);
  void put(const store::OpenGroup& group);
  void erase(const store::OpenGroup& group);

 private:
  enum class Phase { Stored, Changed, Erased };
  struct Copy {
    store::OpenGroup row;
    Phase phase = Phase::Stored;
  };
  void mark(const store::OpenGroup& group, Phase phase);

  store::Batch& batch_;
  std::map<std::pair<std::uint64_t, std::int64_t>, Copy> copies_;  // By uid and group.
  bool is_deferring_ = false;
};

}  // namespace dkron::state
