// For how long the scheduler was paused in a period, by the recorded times of its pauses.
#pragma once

#include <algorithm>
#include <utility>
#include <vector>

#include "domain/model/rows.h"
#include "store.pb.h"

namespace dkron::sim {

// After the clock has stepped back, pauses can be out of order, and can overlap.
inline Duration paused_time(const store::SchedulerState& scheduler, Instant since, Instant until) {
  std::vector<std::pair<Instant, Instant>> pauses;
  for (const store::SchedulerPause& pause : scheduler.past())
    pauses.emplace_back(model::get_time(pause.since()), model::get_time(pause.until()));
  if (scheduler.has_pause()) pauses.emplace_back(model::get_time(scheduler.pause().since()), until);
  std::ranges::sort(pauses);
  Duration paused{0};
  for (const auto& [start, end] : pauses) {
    paused += std::max(Duration(0), std::min(end, until) - std::max(since, start));
    if (start < end) since = std::max(since, std::min(end, until));
  }
  return paused;
}

}  // namespace dkron::sim
