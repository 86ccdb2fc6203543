// DueIndexer: the leader's duty to keep the due index (state/index/due_index.h) useful.
//
// With many jobs, it adds the row of each block whose uids are all assigned, whether its jobs are
// new, restored or from an earlier release. Once an hour, it renews the rows that would make a
// restart read jobs needlessly. Only the speed of a restart and of a recovery depends on it.
// Main loop's thread.
#pragma once

#include <cstddef>
#include <cstdint>

#include "core/runner/engine/term.h"
#include "core/runner/services.h"

namespace dkron::runner {

class DueIndexer {
 public:
  static constexpr std::size_t kManyJobs = 20'000;
  static constexpr Duration kInterval = seconds(5);
  static constexpr Duration kRenewalInterval = hours(1);

  explicit DueIndexer(Services services, std::size_t many_jobs = kManyJobs);

  void start();
  void stop() { term_.end(); }

 private:
  struct Page;

  void check();
  void read_page();
  void propose(const Page& page);
  void turn(const Page& page);
  void retry();

  const Services services_;
  const std::size_t many_jobs_;
  Term term_{services_};
  std::uint64_t next_block_ = 0;
  Duration renews_at_{0};
  bool has_many_jobs_ = false;
  bool has_reported_ = false;
};

}  // namespace dkron::runner
