// The options of an engine that runs on a virtual loop, for a range of up to kRangeLimit.
#pragma once

#include "core/runner/engine/engine.h"
#include "tools/simulate/scenario.h"

namespace dkron::simulate {

// The clock never steps, so nothing has to check it. Results arrive without delay, and only missed
// deadlines are listed, so there are no regular forecasts.
inline constexpr runner::EngineOptions kVirtualEngine{
    .launch = {.recheck = kRangeLimit, .reads_ahead = false},
    .deadlines = {.forecast = kRangeLimit, .clock_check = kRangeLimit, .settle = Duration(0)},
    .watches = {.is_virtual = true}};

}  // namespace dkron::simulate
