// Merging several notifications into one, grouped by event and cause. A pure function.
#pragma once

#include <span>

#include "extensions/notify/notifications.h"

namespace dkron::notify {

// `reports` is not empty, and is in the order of the events. They also decide its ID.
Report make_digest(std::span<const Report> reports);

}  // namespace dkron::notify
