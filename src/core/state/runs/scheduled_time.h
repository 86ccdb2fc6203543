// The scheduled time for which a run does its work.
#pragma once

#include "domain/model/rows.h"
#include "lib/base/time.h"

namespace dkron::state {

// For an execution or an open run: its own time, or else that of its pipeline. Zero if it has none.
template <class Run>
Instant scheduled_time_of(const Run& run) {
  return model::get_time(run.has_scheduled_at() ? run.scheduled_at() : run.step().scheduled_at());
}

}  // namespace dkron::state
