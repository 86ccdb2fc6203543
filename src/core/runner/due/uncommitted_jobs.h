// UncommittedJobs: the due jobs whose proposal has failed, in the order in which they are retried.
// Main loop's thread.
#pragma once

#include <boost/unordered/unordered_flat_set.hpp>
#include <cstdint>
#include <deque>

#include "lib/base/assert.h"

namespace dkron::runner {

class UncommittedJobs {
 public:
  bool empty() const { return line_.empty(); }
  // A job that is already in the line keeps its place.
  void add(std::uint64_t uid) {
    if (uids_.insert(uid).second) line_.push_back(uid);
  }
  std::uint64_t take_next() {
    DK_ASSERT(!empty());
    const std::uint64_t uid = line_.front();
    line_.pop_front();
    uids_.erase(uid);
    return uid;
  }

 private:
  std::deque<std::uint64_t> line_;
  boost::unordered_flat_set<std::uint64_t> uids_;
};

}  // namespace dkron::runner
