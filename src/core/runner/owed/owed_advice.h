// What a user should do next about an owed entry. The API words it, and the simulator follows it.
// Reads the disk: worker threads only.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "core/state/owed/finish_plan.h"

namespace dkron::runner {

struct OwedAdvice {
  // From Release on, they remove an obstacle. The entry then gets new advice.
  enum class Action : std::uint8_t {
    Finish,  // With the user's consent, if state::needs_consent().
    Dismiss,
    Wait,     // It is being finished, or its obstacle ends by itself.
    Inspect,  // No command helps; `detail` says why.
    Release,
    Enable,
    CancelRun,
    ResumeScheduler,
    ResumePool,
  };
  Action action = Action::Finish;
  std::string target{};  // A job or a pool.
  std::int64_t target_run = 0;
  std::string detail{};  // A clause for people. It names no job.
  // With Inspect: a resume cannot start the root outside its period, but a backfill can.
  bool can_backfill_root = false;
  // With Finish: see state::ResumePlan.
  std::vector<std::string> merged{};
  std::vector<std::string> passed_over{};
};

Result<OwedAdvice> advise_on_owed(const store::Reader& reader, const state::FoundJob& job,
                                  const state::TimesInProgress& running,
                                  const state::OwedEntry& entry, Instant now);

}  // namespace dkron::runner
