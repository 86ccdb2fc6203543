// Lanes: threads for talking to others who may be slow or hang, so that each of them holds up only
// what goes to it.
//
// A lane is everything that goes to one destination, whose name the caller chooses. At most
// kSideBySide tasks of a lane run at the same time, begun in the order of their posting; of the
// others at most kQueueLimit wait. Tasks say how many bytes they hold; those of a lane hold at most
// kLaneBytes together, those of all lanes kAllBytes. Beyond either limit try_post() says no. There
// are threads for a given number of lanes; only when more than these hang at once do others wait
// for them. The destructor finishes running tasks and drops waiting ones. Thread-safe, also from
// inside of a task.
#pragma once

#include <cstddef>
#include <memory>
#include <string>

#include "lib/base/executor.h"
#include "lib/base/time.h"

namespace dkron::net {

class Lanes {
 public:
  static constexpr std::size_t kSideBySide = 2;
  static constexpr std::size_t kQueueLimit = 10'000;
  static constexpr std::size_t kLaneBytes = std::size_t{64} << 20;
  static constexpr std::size_t kAllBytes = 4 * kLaneBytes;

  explicit Lanes(std::size_t busy_lanes);
  ~Lanes();
  bool try_post(const std::string& lane, Task task, std::size_t size_bytes = 0);
  // Waits until all tasks are done, those too that they post, but not longer than `limit`.
  void wait_idle(Duration limit);

 private:
  struct Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace dkron::net
