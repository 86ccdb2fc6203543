// DefinitionCache: the parsed definitions of jobs that ran recently.
//
// Each launch and result needs its job's definition, and parsing it costs more than applying the
// command. An entry is used only if the stored bytes still equal those it was parsed from, so
// nothing has to invalidate it. Raft thread only; the values are immutable and may be shared.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>

#include "domain/model/jobs/job.h"
#include "lib/base/bounded_cache.h"
#include "store.pb.h"

namespace dkron::state {

class DefinitionCache {
 public:
  static constexpr std::size_t kDefaultCapacityBytes = std::size_t{32} << 20;

  struct Entry {
    std::string bytes;
    store::JobDefinition definition;
    model::Job job;  // Without the fields of the job's state, such as its counters.
  };

  explicit DefinitionCache(std::size_t capacity_bytes = kDefaultCapacityBytes)
      : entries_(capacity_bytes) {}

  // Null if `bytes` is not a definition.
  std::shared_ptr<const Entry> parse(std::uint64_t uid, std::string bytes);

 private:
  BoundedCache<std::uint64_t, std::shared_ptr<const Entry>> entries_;  // By uid.
};

}  // namespace dkron::state
