// UncommittedJobs: the due jobs whose proposal has failed, in the order in which they are retried.
// Main loop's thread.
#pragma once

#include <cstdint>
#include <deque>
#include <string>
#include <vector>

namespace dkron::runner {

class UncommittedJobs {
 public:
  bool empty() const { return jobs_.empty(); }
  // A job with several commands is added once for each, in a row.
  void add(std::uint64_t uid, const std::string& concurrency_key);
  // The first job, and those that share its concurrency key, so that it cannot pass them.
  std::vector<std::uint64_t> take_next();
  std::vector<std::uint64_t> take_all();

 private:
  struct Job {
    std::uint64_t uid = 0;
    std::string concurrency_key;
  };

  std::deque<Job> jobs_;
};

}  // namespace dkron::runner
