// The executor that runs jobs through a plugin.
//
// Live output is appended to the run's output file, and the output in the plugin's response then
// replaces it. A run does not survive the agent, because the plugin ends with it.
#pragma once

#include <cstddef>

#include "extensions/executor/registry.h"
#include "extensions/plugin/host.h"
#include "lib/net/loop.h"

namespace dkron::agent {

inline constexpr std::size_t kPluginErrorLimitBytes = 4'096;

// `plugin` and `loop` must outlive the registry.
executor::Descriptor plugin_descriptor(plugin::Plugin& plugin, net::Loop& loop);

}  // namespace dkron::agent
