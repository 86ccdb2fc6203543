// The methods of Go's time.Time, time.Duration, time.Month and time.Weekday that templates can
// call. Pure functions, thread-safe.
#pragma once

#include <string>

#include "extensions/notify/value.h"
#include "lib/base/error.h"

namespace dkron::notify {

// InvalidArgument if the value has no such method, or the arguments do not fit it.
Result<Value> call_method(const Value& receiver, const std::string& name, const List& arguments);

}  // namespace dkron::notify
