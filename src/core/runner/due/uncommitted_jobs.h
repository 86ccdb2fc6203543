// UncommittedJobs: the due jobs whose proposal has failed, in the order in which they are retried.
// Main loop's thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <string>
#include <vector>

#include "lib/base/time.h"

namespace dkron::runner {

class UncommittedJobs {
 public:
  struct Job {
    std::uint64_t uid = 0;
    std::string concurrency_key{};
    Instant time{};  // Of its launch.
  };

  static constexpr std::ptrdiff_t kJobsPerRetry = 8;

  bool empty() const { return jobs_.empty(); }
  // A job with several commands is added once for each, in a row. The last one counts.
  void add(Job job);
  // The first job, or if it has a concurrency key, the jobs of that key with the oldest times.
  std::vector<std::uint64_t> take_next();
  std::vector<std::uint64_t> take_all() { return take_until(jobs_.end()); }

 private:
  std::vector<std::uint64_t> take_until(const std::deque<Job>::iterator& end);

  std::deque<Job> jobs_;
};

}  // namespace dkron::runner
