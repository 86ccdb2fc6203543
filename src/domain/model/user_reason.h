// The reason that a user gives for a hold, a mark or a dismissal. Pure functions, thread-safe.
#pragma once

#include <string_view>

#include "lib/base/error.h"

namespace dkron::model {

// It may be empty.
Result<void> check_optional_reason(std::string_view reason);
// `action` is for the error, such as "a hold".
Result<void> check_required_reason(std::string_view action, std::string_view reason);

}  // namespace dkron::model
