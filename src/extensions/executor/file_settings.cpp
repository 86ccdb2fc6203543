#include "extensions/executor/file_settings.h"

#include <algorithm>

#include "extensions/executor/broker_url.h"
#include "extensions/executor/config_text.h"
#include "extensions/executor/container_settings.h"
#include "lib/net/http/http.h"

namespace dkron::executor {
namespace {

// A value that cannot be parsed names no file, because it fails the run.
std::vector<std::string> paths_in_setting(const Setting& setting, const Config& config) {
  const std::string_view value = find_value(config, setting.name);
  std::vector<std::string> paths;
  if (value.empty()) return paths;
  if (setting.files == Setting::Files::Path) paths.emplace_back(value);
  if (setting.files == Setting::Files::Mounts) {
    for (const std::string& mount : read_list(config, setting.name).value_or(paths)) {
      // Any other source is the name of a volume.
      if (mount.starts_with('/') && mount.contains(':'))
        paths.push_back(mount.substr(0, mount.find(':')));
    }
  }
  if (setting.files == Setting::Files::UrlQuery) {
    const BrokerUrl url = parse_broker_url(value).value_or(BrokerUrl());
    for (const net::QueryParameter& parameter : net::parse_query(url.query)) {
      if (parameter.name.ends_with("file")) paths.push_back(parameter.value);
    }
  }
  return paths;
}

bool may_name_files(const Registry& registry, const model::Job& job) {
  const Config config = job.executor_config.value_or(Config());
  const Descriptor* descriptor = registry.find(job.executor);
  if (descriptor == nullptr || descriptor->is_plugin)
    return !config.empty() || !job.secrets.config.empty();
  const auto is_from_secret = [&job](const Setting& setting) {
    return setting.files != Setting::Files::None &&
           job.secrets.config.contains(std::string(setting.name));
  };
  return std::ranges::any_of(descriptor->settings, is_from_secret) ||
         !named_files(*descriptor, config).empty();
}

}  // namespace

std::vector<NamedFile> named_files(const Descriptor& descriptor, const Config& config) {
  std::vector<NamedFile> files;
  if (descriptor.is_plugin) {
    for (const auto& [name, value] : config) files.push_back({name, value});
  }
  for (const Setting& setting : descriptor.settings) {
    for (std::string& path : paths_in_setting(setting, config)) {
      files.push_back(
          {std::string(setting.name), std::move(path), setting.files == Setting::Files::Mounts});
    }
  }
  return files;
}

void drop_needless_confinement(const Registry& registry, model::Job* job) {
  job->is_confined = job->is_confined && may_name_files(registry, *job);
}

}  // namespace dkron::executor
