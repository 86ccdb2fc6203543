// Writes `secrets` and `processors` into the text of a policy, where leaving them out would change
// what a rule with `write` allows. The rest of the text stays as its author wrote it.
//
// Pure functions, thread-safe. An apply rule uses with_explicit_limits(), so changing its result
// needs a new cluster version.
#pragma once

#include <string>
#include <string_view>

#include "lib/base/error.h"

namespace dkron::auth {

// Takes rules that are read with Omitted::Unlimited, and returns rules that mean the same with
// Omitted::Safe. Rules that cannot be read are returned unchanged.
std::string with_explicit_limits(std::string_view rules);

// The text to store when `wanted` replaces `stored`. A rule that omits `processors` keeps them. One
// that omits the `secrets` that it has is refused, because both readings of it could do harm.
Result<std::string> with_kept_limits(std::string_view wanted, std::string_view stored);

}  // namespace dkron::auth
