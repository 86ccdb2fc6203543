// DefinitionOrders: pages of jobs that are sorted by a field which the job index lacks.
//
// The first page of a long list reads every definition. The order is then kept, and follows the
// edits, so that later pages read only the jobs that have changed. It costs about 150 bytes for
// each job until it is released. Thread-safe; it reads the disk.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <string>

#include "core/state/index/job_index.h"
#include "domain/model/jobs/job.h"
#include "storage/store/store.h"

namespace dkron::api {

// The text by which a job is sorted, without regard to case. The name decides between equal ones.
using SortText = std::string (*)(const model::Job&);

class DefinitionOrders {
 public:
  // For fewer matches, no order is built: their own definitions are read.
  static constexpr std::size_t kLongList = 1'000;
  static constexpr std::size_t kOrdersLimit = 3;

  DefinitionOrders();
  ~DefinitionOrders();

  // `reader` is at least as new as the index at any time, so it is no snapshot.
  Result<state::IndexPage> list(SortText field, const state::IndexQuery& query,
                                const state::JobIndex& index, const store::Reader& reader);
  // The same, without keeping anything.
  static Result<state::IndexPage> list_once(SortText field, const state::IndexQuery& query,
                                            const state::JobIndex& index,
                                            const store::Reader& reader);
  // Frees the orders that were not used since the previous call.
  void release_unused();

 private:
  class Order;
  struct Kept;

  Result<const Order*> update(SortText field, const state::JobIndex& index,
                              const store::Reader& reader);

  std::mutex mutex_;
  std::map<SortText, std::unique_ptr<Kept>> orders_;
  std::uint64_t uses_ = 0;
  std::uint64_t uses_at_release_ = 0;
};

}  // namespace dkron::api
