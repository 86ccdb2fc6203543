#include "domain/model/credentials/processor_paths.h"

namespace dkron::model {
namespace {

// `..` is refused instead of resolved, because the directory before it could be a link.
bool is_in_log_directory(std::string_view path) {
  if (!path.starts_with(kLogDirectory) || path.contains('\0')) return false;
  const std::string below = std::string(path.substr(kLogDirectory.size())) + "/";
  return below.starts_with('/') && !below.contains("/../");
}

bool is_privileged_path(std::string_view processor, std::string_view setting,
                        std::string_view value) {
  if (processor == "files")
    return setting == "log_dir" && !value.empty() && !is_in_log_directory(value);
  return (processor == "syslog" || processor == "fluent") && setting == "address" &&
         value.starts_with("unix://") && value != "unix:///dev/log";
}

}  // namespace

std::vector<ProcessorPath> find_privileged_paths(const Job& job) {
  std::vector<ProcessorPath> paths;
  for (const auto& [processor, settings] : job.processors) {
    for (const auto& [setting, value] : settings) {
      if (is_privileged_path(processor, setting, value))
        paths.push_back({processor, setting, value});
    }
  }
  return paths;
}

}  // namespace dkron::model
