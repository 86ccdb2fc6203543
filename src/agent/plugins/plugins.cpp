#include "agent/plugins/plugins.h"

#include <algorithm>
#include <future>
#include <utility>

#include "agent/executors.h"
#include "agent/launcher.h"
#include "agent/plugins/plugin_executor.h"
#include "extensions/processor/processor.h"
#include "lib/base/log.h"

namespace dkron::agent {
namespace {

constexpr Duration kPluginProcessorTimeout = seconds(60);
constexpr std::size_t kPluginNoteLimitBytes = executor::kOutputLimitBytes;

class PluginProcessor final : public processor::Processor {
 public:
  PluginProcessor(plugin::Plugin& plugin, std::string node_name)
      : plugin_(plugin), node_name_(std::move(node_name)) {}

  std::string_view name() const override { return plugin_.file().name; }
  std::string destination(const processor::Settings&) const override { return "plugin"; }
  bool accepts_any_setting() const override { return true; }

  Result<std::string> process(const model::Execution& execution,
                              const processor::Settings& settings) override {
    const auto promise = std::make_shared<std::promise<Result<plugin::Reply>>>();
    auto future = promise->get_future();
    plugin::Call call;
    call.request = {execution, settings};
    call.request.config["reporting_node"] = node_name_;
    call.timeout = kPluginProcessorTimeout;
    call.done = [promise](Result<plugin::Reply> reply) { promise->set_value(std::move(reply)); };
    plugin_.call(std::move(call));
    const auto reply = future.get();
    if (!reply) return fail(reply.error());
    if (!reply->error.empty())
      return fail(ErrorCode::Io, reply->error.substr(0, kPluginErrorLimitBytes));
    const std::string& output = reply->output;
    return output.substr(output.size() - std::min(output.size(), kPluginNoteLimitBytes));
  }

 private:
  plugin::Plugin& plugin_;
  const std::string node_name_;
};

void override_plugin(plugin::Plugin& plugin) {
  plugin.mark_overridden();
  log::info("plugin: Ignoring a plugin, because a built-in has the same name",
            {{"path", plugin.file().path.string()}});
}

}  // namespace

std::vector<plugin::PluginFile> find_plugins(const config::Config& config,
                                             std::vector<std::string>* warnings) {
  const Path program = find_installed_program();
  return plugin::find_plugins(
      {config.config_dir / "plugins", program.parent_path(), config.plugin_dir}, warnings);
}

std::vector<plugin::PluginFile> find_plugins_at_startup(const config::Config& config) {
  std::vector<std::string> warnings;
  auto files = find_plugins(config, &warnings);
  for (const std::string& warning : warnings) log::warning("plugin: " + warning);
  for (plugin::PluginFile& file : files) {
    if (file.kind == plugin::Kind::Executor) file.working_directory = config.job_dir;
  }
  return files;
}

Result<void> check_plugin_settings(const config::Config& config) {
  if (!config.plugin_dir.empty()) {
    std::error_code error;
    const std::filesystem::directory_iterator entries(config.plugin_dir, error);
    if (error) {
      return invalid("config: plugin-dir: cannot read " + config.plugin_dir.string() + ": " +
                     error.message());
    }
  }
  if (!config.allowed_executors) return {};
  std::vector<std::string> plugins;
  for (const plugin::PluginFile& file : find_plugins(config)) {
    if (file.kind == plugin::Kind::Executor) plugins.push_back(file.name);
  }
  return check_allowed_executors(*config.allowed_executors, plugins);
}

void add_plugin_executors(const plugin::Host& host, net::Loop& loop, executor::Registry* registry) {
  for (const auto& plugin : host.plugins()) {
    if (plugin->file().kind != plugin::Kind::Executor) continue;
    if (registry->find(plugin->file().name) != nullptr) {
      override_plugin(*plugin);
    } else {
      registry->add(plugin_descriptor(*plugin, loop));
    }
  }
}

ProcessorList with_plugin_processors(ProcessorList built_in, const plugin::Host& host,
                                     const std::string& node_name) {
  ProcessorList all = std::move(built_in);
  for (const auto& plugin : host.plugins()) {
    if (plugin->file().kind != plugin::Kind::Processor) continue;
    const auto has_its_name = [&](const auto& other) {
      return other->name() == plugin->file().name;
    };
    if (std::ranges::any_of(all, has_its_name)) {
      override_plugin(*plugin);
    } else {
      all.push_back(std::make_unique<PluginProcessor>(*plugin, node_name));
    }
  }
  return all;
}

void show_plugins(const plugin::Host& host, telemetry::Metrics& metrics) {
  for (const auto& plugin : host.plugins()) {
    const plugin::Status::State state = plugin->status().state;
    if (state == plugin::Status::State::Overridden) continue;
    metrics
        .gauge("dkron.plugin_up", "0 while a plugin is down after a failure, otherwise 1.",
               {{"plugin", plugin->file().id()}})
        .set(state == plugin::Status::State::Down ? 0 : 1);
  }
}

}  // namespace dkron::agent
