#include "agent/ignored_plugins.h"

#include <unistd.h>

#include <algorithm>
#include <string_view>

namespace dkron::agent {
namespace {

constexpr std::string_view kStarts[] = {"dkron-executor-", "dkron-processor-"};
constexpr std::string_view kBuiltIn[] = {"dkron-executor-shell",   "dkron-executor-http",
                                         "dkron-processor-log",    "dkron-processor-files",
                                         "dkron-processor-syslog", "dkron-processor-fluent"};

bool is_plugin(const Path& path) {
  const std::string name = path.filename().string();
  const auto begins = [&name](std::string_view start) { return name.starts_with(start); };
  std::error_code error;
  return std::ranges::any_of(kStarts, begins) &&
         std::ranges::find(kBuiltIn, name) == std::end(kBuiltIn) &&
         std::filesystem::is_regular_file(path, error) && ::access(path.c_str(), X_OK) == 0;
}

}  // namespace

std::vector<std::string> find_plugins(const std::vector<Path>& directories) {
  std::vector<std::string> found;
  for (const Path& directory : directories) {
    std::error_code error;
    std::filesystem::directory_iterator entry(directory, error);
    for (; !error && entry != std::filesystem::directory_iterator(); entry.increment(error)) {
      if (is_plugin(entry->path())) found.push_back(entry->path().string());
    }
  }
  std::ranges::sort(found);
  return found;
}

std::string describe_ignored_plugins(const std::optional<Path>& config_file) {
  std::error_code error;
  const Path program = std::filesystem::read_symlink("/proc/self/exe", error);
  const Path settings = config_file ? config_file->parent_path() : Path("/etc/dkron");
  std::string names;
  for (const std::string& plugin : find_plugins({settings / "plugins", program.parent_path()}))
    names += (names.empty() ? "" : ", ") + plugin;
  if (names.empty()) return "";
  return "this version does not support plugins, so jobs that use these will fail: " + names;
}

}  // namespace dkron::agent
