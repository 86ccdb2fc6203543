// FinishedJobCleaner: erases the rows of finished one-off jobs once their windows have ended; see
// state/jobs/finished_jobs.h. It exists for one leadership. Main loop's thread.
#pragma once

#include <string>

#include "core/runner/engine/term.h"
#include "core/runner/services.h"

namespace dkron::runner {

class FinishedJobCleaner {
 public:
  static constexpr Duration kRoundPause = minutes(1);
  static constexpr Duration kPagePause = milliseconds(250);

  explicit FinishedJobCleaner(const Services& services);

 private:
  // An empty name begins the next round.
  void continue_from(const std::string& name);
  void clean_page(const std::string& from);

  const Services& services_;
  Term term_{services_};
};

}  // namespace dkron::runner
