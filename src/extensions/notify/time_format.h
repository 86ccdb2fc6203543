// Go's time.Time.Format. Thread-safe.
#pragma once

#include <ctime>
#include <string>
#include <string_view>

#include "extensions/notify/value.h"

namespace dkron::notify {

// The calendar fields, offset and zone abbreviation of a time in its zone.
std::tm calendar_fields(const Time& time);

// A layout shows how the time 2006-01-02 15:04:05 -0700 MST would look.
std::string format_time(const Time& time, std::string_view layout);

}  // namespace dkron::notify
