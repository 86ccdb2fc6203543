// ZoneWatch: reschedules jobs after the host's time zone rules have changed. The leader only, on
// the main loop's thread.
#pragma once

#include <cstdint>

#include "core/runner/engine/term.h"
#include "core/runner/job_walk.h"

namespace dkron::runner {

class ZoneWatch {
 public:
  static constexpr Duration kInterval = seconds(5);

  explicit ZoneWatch(const Services& services);

  void start();
  void stop();

 private:
  void check();

  JobWalk walk_;
  Term term_;
  std::uint64_t known_changes_ = 0;
};

}  // namespace dkron::runner
