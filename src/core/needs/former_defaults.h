// The current defaults of executors, for nodes that still have the former ones: those of release
// 1.3.0, and Dkron 4 agents. What cannot be spelled out for them is a need.
//
// Pure functions, thread-safe.
#pragma once

#include "core/needs/needs.h"

namespace dkron::needs {

void spell_out_executor_defaults(model::Job* job);
void add_default_needs(const model::Job& job, const model::StringMap& config, Needs* needs);

}  // namespace dkron::needs
