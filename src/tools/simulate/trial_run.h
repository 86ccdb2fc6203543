// A trial run: the engine of a new leader on a stored state, under a virtual clock.
//
// Unlike a simulation, it starts from the rows that a restore has left, and changes them. Its nodes
// execute nothing. Blocks; runs on the caller's thread.
#pragma once

#include <cstddef>
#include <cstdint>

#include "lib/base/time_zone.h"
#include "storage/store/store.h"

namespace dkron::simulate {

struct TrialReport {
  std::uint64_t runs = 0;
  std::size_t jobs = 0;  // That started a run.
  // To bound the work, frequent jobs are followed only for their first scheduled times.
  std::size_t times_per_job = 0;
  std::size_t shortened_jobs = 0;
};

// Fails if a command cannot be applied, a due job is ignored, or an invariant no longer holds.
Result<TrialReport> run_trial(store::Store& store, Instant from, Instant to, const TimeZone& zone);

}  // namespace dkron::simulate
