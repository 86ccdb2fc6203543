#include "core/runner/due/uncommitted_jobs.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "lib/base/assert.h"

namespace dkron::runner {

void UncommittedJobs::add(Job job) {
  if (!jobs_.empty() && jobs_.back().uid == job.uid) jobs_.pop_back();
  jobs_.push_back(std::move(job));
}

std::vector<std::uint64_t> UncommittedJobs::take_next() {
  DK_ASSERT(!jobs_.empty());
  const std::string key = jobs_.front().concurrency_key;
  auto end = jobs_.begin() + 1;
  if (!key.empty()) {
    end = std::stable_partition(jobs_.begin(), jobs_.end(),
                                [&key](const Job& job) { return job.concurrency_key == key; });
    std::ranges::stable_sort(jobs_.begin(), end, {}, &Job::time);
    end = std::ranges::next(jobs_.begin(), kJobsPerRetry, end);
  }
  return take_until(end);
}

std::vector<std::uint64_t> UncommittedJobs::take_until(const std::deque<Job>::iterator& end) {
  std::vector<std::uint64_t> uids;
  std::ranges::transform(jobs_.begin(), end, std::back_inserter(uids), &Job::uid);
  jobs_.erase(jobs_.begin(), end);
  return uids;
}

}  // namespace dkron::runner
