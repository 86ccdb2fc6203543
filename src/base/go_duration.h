// Durations exactly as Go reads them. parse_duration() in base/time.h also accepts the units d
// (24 hours) and w (7 days), which nodes of earlier releases cannot read in a stored job's text.
//
// Pure function, thread-safe.
#pragma once

#include <string_view>

#include "base/error.h"
#include "base/time.h"

namespace dkron {

Result<Duration> parse_go_duration(std::string_view text);

}  // namespace dkron
