// JobLoader: fills the job index of a starting server, first with the jobs that are due soon.
//
// If those are a small part of many, start() returns with only them. All jobs are then read on
// another thread, from a snapshot of that moment, and announced in slices to whoever has visited
// the incomplete index. Any other store is loaded at once. Main loop's thread.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <string>

#include "core/state/index/job_index.h"
#include "lib/base/task_loop.h"

namespace dkron::state {

class JobLoader {
 public:
  // If loading takes longer, the jobs that come due are late, as they are in an outage.
  static constexpr Duration kSoon = minutes(5);
  static constexpr std::size_t kLeastDeferredJobs = 16'384;

  struct Services {
    TaskLoop& loop;
    const store::Store& store;  // It and the index outlive the task of `in_background`.
    JobIndex& index;
    Post in_background;
    std::function<void(const JobChanged&)> on_job;  // Its current summary. It may be known already.
    std::function<void(Error)> on_error;
    std::size_t least_deferred_jobs = kLeastDeferredJobs;
  };
  explicit JobLoader(Services services);
  ~JobLoader();

  // Call it once, before any change is applied to the index.
  Result<void> start(Instant now);
  // Abandons what start() began, and blocks until the index has the current store.
  Result<void> reload();
  // True until the last job is announced, which is a little longer than JobIndex::is_loading().
  bool is_loading() const { return load_ != nullptr; }

 private:
  class Load;

  void cancel();
  void on_read(const Result<void>& read);
  void announce(const std::string& from);

  const Services services_;
  const std::unique_ptr<Timer> timer_;
  std::shared_ptr<Load> load_;
};

}  // namespace dkron::state
