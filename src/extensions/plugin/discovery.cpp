#include "extensions/plugin/discovery.h"

#include <unistd.h>

#include <map>
#include <optional>
#include <utility>

namespace dkron::plugin {
namespace {

std::optional<PluginFile> as_plugin(const Path& path) {
  for (const Kind kind : {Kind::Executor, Kind::Processor}) {
    const std::string prefix = std::string("dkron-").append(to_string(kind)).append("-");
    std::string name = path.filename().string();
    if (!name.starts_with(prefix)) continue;
    name.erase(0, prefix.size());
    if (name.ends_with(".exe")) name.resize(name.size() - 4);
    std::error_code error;
    if (!name.empty() && std::filesystem::is_regular_file(path, error))
      return PluginFile{kind, std::move(name), std::filesystem::absolute(path, error)};
  }
  return std::nullopt;
}

}  // namespace

std::string_view to_string(Kind kind) {
  return kind == Kind::Executor ? "executor" : "processor";
}

std::string PluginFile::id() const {
  return std::string(to_string(kind)) + "-" + name;
}

std::vector<PluginFile> find_plugins(const std::vector<Path>& directories,
                                     std::vector<std::string>* warnings) {
  std::map<std::string, PluginFile> by_id;
  for (const Path& directory : directories) {
    std::error_code error;
    std::filesystem::directory_iterator entry(directory, error);
    for (; !error && entry != std::filesystem::directory_iterator(); entry.increment(error)) {
      const auto file = as_plugin(entry->path());
      if (!file) continue;
      if (::access(file->path.c_str(), X_OK) == 0) {
        by_id[file->id()] = *file;
      } else if (warnings != nullptr && !file->path.has_extension()) {
        warnings->push_back(
            file->path.string().append(" is ignored, because it is not executable"));
      }
    }
  }
  std::vector<PluginFile> files;
  files.reserve(by_id.size());
  for (auto& [id, file] : by_id) files.push_back(std::move(file));
  return files;
}

}  // namespace dkron::plugin
