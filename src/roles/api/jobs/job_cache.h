// JobCache: the rendered JSON of jobs by (uid, version), with and without their credentials,
// least recently used first out.
//
// A list of 10,000 jobs is 10,000 look-ups here and one concatenation. At most kLimitBytes.
// Thread-safe.
#pragma once

#include <cstdint>
#include <functional>
#include <list>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "core/state/index/job_index.h"
#include "domain/model/jobs/job.h"
#include "storage/store/store.h"

namespace dkron::api {

class JobCache {
 public:
  static constexpr std::size_t kLimitBytes = std::size_t{64} * 1024 * 1024;

  using Rendered = std::shared_ptr<const std::string>;

  // The JSON of each job, read and rendered when it is not there; jobs deleted meanwhile are left
  // out. Worker threads.
  // `redact` is called for each job with dependents or a blocker, and may return a replacement.
  using Redact = std::function<std::optional<model::Job>(const model::Job&)>;
  // `is_masked` is called with the name of each job, and says whether to mask its credentials.
  using IsMasked = std::function<bool(std::string_view)>;
  Result<std::vector<Rendered>> get(const store::Reader& reader,
                                    const std::vector<state::JobRef>& jobs,
                                    const Redact& redact = nullptr,
                                    const IsMasked& is_masked = nullptr);

 private:
  struct Entry {
    std::uint64_t key = 0;  // The uid, and whether it is masked.
    std::uint64_t version = 0;
    Rendered json;
    bool names_other_jobs = false;
  };
  using Entries = std::list<Entry>;

  const Entry* find_locked(std::uint64_t key, std::uint64_t version);
  void put_locked(std::uint64_t key, const model::Job& job, Rendered json);

  std::mutex mutex_;
  Entries entries_;  // Most recently used first.
  std::unordered_map<std::uint64_t, Entries::iterator> by_key_;
  std::size_t size_bytes_ = 0;
};

}  // namespace dkron::api
