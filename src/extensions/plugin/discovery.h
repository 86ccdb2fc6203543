// Finds plugin files: executable regular files named dkron-executor-NAME or dkron-processor-NAME.
//
// Blocks on the disk. Thread-safe.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "lib/base/file.h"

namespace dkron::plugin {

enum class Kind { Executor, Processor };
std::string_view to_string(Kind kind);

struct PluginFile {
  Kind kind = Kind::Executor;
  std::string name;
  Path path;                 // Absolute.
  Path working_directory{};  // Empty: the node's.

  // Such as "executor-kafka", which is how Dkron 4 names a plugin in /health.
  std::string id() const;
};

// Ordered by id. If two directories have the same plugin, the later one wins. A directory that
// cannot be read has none. `warnings`, if given, gets the files that lack only the permission.
std::vector<PluginFile> find_plugins(const std::vector<Path>& directories,
                                     std::vector<std::string>* warnings = nullptr);

}  // namespace dkron::plugin
