// Whether a due time has to wait for another run before its launch is proposed.
//
// The apply rule has the last word. These functions only avoid proposals that it would refuse, or
// that would skip a time of a catch-up. Main loop's thread.
#pragma once

#include <optional>

#include "core/runner/due/due_plan.h"
#include "core/runner/planned_jobs.h"
#include "core/runner/services.h"

namespace dkron::runner {

// Whether a catch-up is known to have to wait for a run before it can launch `time`.
bool is_catch_up_blocked(const Services& services, const state::JobSummary& summary,
                         const Planned& planned, Instant time);

// `catch_up_limit` is from CatchUp::wait_limit(). Nullopt: the launch can be proposed.
std::optional<DueWait> wait_for_conflicts(const Services& services,
                                          const state::JobSummary& summary, const Planned& planned,
                                          Instant time, std::optional<Instant> catch_up_limit,
                                          Instant now);

// Whether a queued run of another job of the key has its turn.
bool has_rival_with_turn(const Planned& planned);

}  // namespace dkron::runner
