// Merging several notifications into one, grouped by event and cause. A pure function.
#pragma once

#include <cstdint>
#include <span>

#include "extensions/notify/notifications.h"

namespace dkron::notify {

// `reports` is not empty, and is in the order of the events. The message's ID depends only on `id`.
Report make_digest(std::span<const Report> reports, std::uint64_t id);

}  // namespace dkron::notify
