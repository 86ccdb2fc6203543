#include "core/runner/due/uncommitted_jobs.h"

#include <utility>

#include "lib/base/assert.h"

namespace dkron::runner {

void UncommittedJobs::add(std::uint64_t uid, const std::string& concurrency_key) {
  if (!jobs_.empty() && jobs_.back().uid == uid) jobs_.pop_back();
  jobs_.push_back({uid, concurrency_key});
}

std::vector<std::uint64_t> UncommittedJobs::take_next() {
  DK_ASSERT(!jobs_.empty());
  const Job first = std::move(jobs_.front());
  jobs_.pop_front();
  std::vector<std::uint64_t> uids{first.uid};
  if (first.concurrency_key.empty()) return uids;
  const auto has_same_key = [&first](const Job& job) {
    return job.concurrency_key == first.concurrency_key;
  };
  for (const Job& job : jobs_) {
    if (has_same_key(job)) uids.push_back(job.uid);
  }
  std::erase_if(jobs_, has_same_key);
  return uids;
}

std::vector<std::uint64_t> UncommittedJobs::take_all() {
  std::vector<std::uint64_t> uids;
  uids.reserve(jobs_.size());
  for (const Job& job : jobs_) uids.push_back(job.uid);
  jobs_.clear();
  return uids;
}

}  // namespace dkron::runner
