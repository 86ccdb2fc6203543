// Configuration files: YAML, TOML, JSON and dotenv, read into one plain form (spec cli 4.2, 4.4).
//
// A file comes from outside: its size and nesting are limited, and an error names the place. Keys
// are case-insensitive; those of maps keep their case. Blocking, thread-safe.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "lib/base/error.h"
#include "lib/base/file.h"

namespace dkron::config {

inline constexpr std::size_t kFileLimitBytes = std::size_t{1024} * 1024;

using List = std::vector<std::string>;
using Map = std::map<std::string, std::string>;

// Scalars are texts whatever their type in the file. A list of maps is merged into one map.
struct FileValue {
  enum class Kind { Scalar, Sequence, Mapping };
  Kind kind = Kind::Scalar;
  std::string text;
  List list;
  Map map;
  std::string place;  // "dkron.yml: line 3, column 1"
  // Why the value fits no setting. This is an error only if the key is a known one.
  std::string problem;
};
using FileValues = std::map<std::string, FileValue>;

struct ConfigFile {
  FileValues values;  // Of all documents. A later one overrides an earlier one, with a warning.
  // As release 0.1.0 read the file: only the first document, without merged keys, and dotenv lines
  // without DKRON_ names and with their comments. Set if that can make a difference.
  std::optional<FileValues> previous_reading;
  std::vector<std::string> warnings;
};

// The format is chosen by the extension; an unknown one is InvalidArgument.
Result<ConfigFile> read_config_file(const Path& path);
Result<ConfigFile> parse_config(const Path& name, std::string_view bytes);

// /etc/dkron, $HOME/.dkron and ./config.
std::vector<Path> config_directories(const Path& home, const Path& working_directory);
// The file that is used when none is named: the first `dkron.<ext>` in those directories.
std::optional<Path> find_config_file(const Path& home, const Path& working_directory);

}  // namespace dkron::config
