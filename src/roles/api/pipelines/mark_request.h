// The fields `reason` and `values` of a request that marks work as done. Pure function.
#pragma once

#include <cstddef>
#include <string>

#include "core/state/pipelines/resume_plan.h"
#include "domain/auth/authorize.h"
#include "roles/api/json_fields.h"

namespace dkron::api {

// It holds the largest values, even if every character is escaped.
inline constexpr std::size_t kMarkBodyLimitBytes = std::size_t{32} * 1024;

Result<state::ResumeRequest> read_mark(const auth::Principal& caller, const JsonFields& fields,
                                       const std::string& step);

}  // namespace dkron::api
