// Restorable ranges as the API and the CLI show them.
#pragma once

#include <boost/json.hpp>
#include <optional>
#include <vector>

#include "core/archive/continuous/status.h"

namespace dkron::archive {

// Adds "ranges" and "gaps". `last_gap_until` is the end of a gap that follows the last range.
void add_ranges_json(const std::vector<RestorableRange>& ranges,
                     std::optional<Instant> last_gap_until, boost::json::object* object);

}  // namespace dkron::archive
