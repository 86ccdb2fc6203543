// The limits that a job rule puts on the definitions that `write` may save. Pure, thread-safe.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "domain/auth/policy.h"
#include "domain/model/jobs/job.h"

namespace dkron::auth {

bool matches_any(const std::vector<Glob>& globs, std::string_view text);

// Completes "token ci ..."; empty if the rule allows the definition.
std::string find_violation(const JobRule& rule, const model::Job& job);

}  // namespace dkron::auth
