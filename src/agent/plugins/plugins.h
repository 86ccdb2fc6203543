// Connects plugins to the agent: where they are found, and the adapters that make them executors
// and processors. A built-in of the same name wins over a plugin.
//
// Main loop's thread. The host must outlive the registry and the processors.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "domain/config/config.h"
#include "extensions/executor/registry.h"
#include "extensions/plugin/host.h"
#include "lib/net/loop.h"
#include "lib/telemetry/metrics.h"

namespace dkron::processor {
class Processor;
}

namespace dkron::agent {

std::vector<plugin::PluginFile> find_plugins(const config::Config& config,
                                             std::vector<std::string>* warnings = nullptr);
// The same, and logs the warnings.
std::vector<plugin::PluginFile> find_plugins_at_startup(const config::Config& config);

// Checks plugin-dir, and that executors-allow names only built-in executors and plugins.
Result<void> check_plugin_settings(const config::Config& config);

// Call after the built-in executors have been added.
void add_plugin_executors(const plugin::Host& host, net::Loop& loop, executor::Registry* registry);

using ProcessorList = std::vector<std::unique_ptr<processor::Processor>>;
ProcessorList with_plugin_processors(ProcessorList built_in, const plugin::Host& host,
                                     const std::string& node_name);

// Sets the gauge dkron_plugin_up.
void show_plugins(const plugin::Host& host, telemetry::Metrics& metrics);

}  // namespace dkron::agent
