// DefinitionCache: the parsed definitions of jobs that ran recently.
//
// Each launch and result needs its job's definition, and parsing it costs more than applying the
// command. An entry is used only if the stored bytes still equal those it was parsed from, so
// nothing has to invalidate it. The leader fills it when it plans a run. Thread-safe; the values
// are immutable and may be shared.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <mutex>
#include <string>

#include "domain/model/jobs/job.h"
#include "lib/base/bounded_cache.h"
#include "storage/store/store.h"
#include "store.pb.h"

namespace dkron::state {

class DefinitionCache {
 public:
  static constexpr std::size_t kDefaultCapacityBytes = std::size_t{128} << 20;
  static constexpr std::size_t kInfrequentJobsBytes = std::size_t{16} << 20;

  struct Entry {
    std::string bytes;
    store::JobDefinition definition;
    model::Job job;  // Without the fields of the job's state, such as its counters.
  };

  explicit DefinitionCache(std::size_t capacity_bytes = kDefaultCapacityBytes)
      : entries_(capacity_bytes) {}

  // Null if `bytes` is not a definition.
  std::shared_ptr<const Entry> parse(std::uint64_t uid, std::string bytes);
  // For a job that is not due again soon. Drops it if the cache exceeds kInfrequentJobsBytes.
  void release(std::uint64_t uid);

 private:
  std::mutex mutex_;
  BoundedCache<std::uint64_t, std::shared_ptr<const Entry>> entries_;  // By uid.
};

// Null if there is no job of that name. `cache` may be null.
Result<std::shared_ptr<const DefinitionCache::Entry>> read_definition(const store::Reader& reader,
                                                                      std::uint64_t uid,
                                                                      const std::string& name,
                                                                      DefinitionCache* cache);

}  // namespace dkron::state
