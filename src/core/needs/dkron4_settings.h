// Executor settings for Dkron 4 agents: translated where that is possible, and otherwise a need.
//
// One rule per executor does both, so the two cannot disagree. A value that Dkron 4 reads itself is
// never a required need, because such a job has always run there. Pure functions, thread-safe.
#pragma once

#include <string_view>

#include "core/needs/needs.h"

namespace dkron::needs {

Needs find_untranslatable(std::string_view executor, const model::StringMap& config);

// Rewrites the settings of `job`, which is the attempt's, after Descriptor::simplify.
void translate_for_dkron4(const state::AttemptOpened& attempt, model::Job* job);

// Whether the rules cover the setting. A test checks this for all settings of all executors.
bool has_dkron4_rule(std::string_view executor, std::string_view setting);

}  // namespace dkron::needs
