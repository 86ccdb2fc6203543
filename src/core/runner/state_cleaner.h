// StateCleaner: erases what restores leave behind; the leader only.
//
// A state that was replaced, and one that was given up before it counted, lie beside the present
// one until their rows are erased through the log, a few thousand at a time. A restore of which
// nothing was heard for kIdleLimit is given up. It also runs the FinishedJobCleaner. It exists for
// one leadership. Main loop's thread.
#pragma once

#include <cstdint>
#include <string>

#include "core/runner/engine/term.h"
#include "core/runner/services.h"
#include "core/runner/expiry/finished_job_cleaner.h"

namespace dkron::runner {

class StateCleaner {
 public:
  static constexpr Duration kPause = seconds(60);
  static constexpr Duration kAgain = seconds(1);
  static constexpr Duration kIdleLimit = minutes(10);

  explicit StateCleaner(Services services);

 private:
  void look_later(Duration pause);
  void look();
  void on_found(const store::RestoreState& restore);
  void erase(std::uint32_t generation, std::string from);
  void watch(const store::RestoreState& restore);

  Services services_;
  Term term_{services_};
  FinishedJobCleaner finished_jobs_{services_};
  // The restore under way, as it was when it last moved.
  std::uint64_t watched_id_ = 0;
  std::uint64_t watched_pages_ = 0;
  Duration moved_at_{0};
};

}  // namespace dkron::runner
