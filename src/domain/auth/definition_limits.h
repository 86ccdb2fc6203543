// The limits that a job rule puts on the definitions that `write` may save. Pure, thread-safe.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "domain/auth/policy.h"
#include "domain/model/jobs/job.h"

namespace dkron::auth {

bool matches_any(const std::vector<Glob>& globs, std::string_view text);

// Completes "token ci ..."; empty if the rule allows the definition.
std::string find_violation(const JobRule& rule, const model::Job& job);
// The same for a destination with these email addresses, or else with a URL.
std::string find_receiver_violation(const JobRule& rule,
                                    const std::optional<std::string>& recipients);

}  // namespace dkron::auth
