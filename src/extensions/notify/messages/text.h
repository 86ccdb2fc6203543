// The words of a notification, for any destination. Pure functions.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "extensions/notify/notifications.h"

namespace dkron::notify {

// Completes "backup ..." and "3 jobs ...".
std::string_view event_phrase(model::News news);
// Why it happened, in words that the jobs of one incident share. It may be empty.
std::string cause_of(const Report& report);
// One line: "backup failed: exit code 2: no such table".
std::string title_of(const Report& report);
// The start of the job's description after a line break, or empty.
std::string description_line(const Report& report);
// The address of the event in the web UI. Empty if there is no UI.
std::string link_of(const Report& report);
// The end of a run's output, or the beginning of any other text, as valid UTF-8.
std::string excerpt_of(const Report& report, std::size_t limit_bytes);
// The beginning of the text as valid UTF-8, with "..." if there is more.
std::string shortened(std::string_view text, std::size_t limit_bytes);

}  // namespace dkron::notify
