// MemoryWatch: tells when the processes of a group take more memory than they may.
//
// While groups are watched, the thread `memory` adds up the resident memory of their processes and
// all descendants, from /proc, every kInterval. Descendants that have left the group, which its
// owner cannot reach, it kills after the callback. Lives on the loop's thread, like its
// callbacks.
#pragma once

#include <sys/types.h>

#include <cstdint>
#include <functional>
#include <memory>

#include "lib/base/executor.h"
#include "lib/base/time.h"

namespace dkron::process {

class MemoryWatch {
 public:
  static constexpr Duration kInterval = milliseconds(200);

  explicit MemoryWatch(Post post);
  ~MemoryWatch();

  // Destroying it ends the watch.
  class Handle {
   public:
    virtual ~Handle() = default;
  };
  // Calls back once, with the bytes that were taken.
  std::unique_ptr<Handle> watch(pid_t group, std::uint64_t limit_bytes,
                                std::function<void(std::uint64_t)> exceeded);

 private:
  struct Impl;
  std::shared_ptr<Impl> impl_;
};

}  // namespace dkron::process
