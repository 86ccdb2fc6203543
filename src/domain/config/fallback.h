// Keeps an error in a setting that earlier releases did not read from stopping a node.
//
// A pure function, thread-safe.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "domain/config/file.h"

namespace dkron::config {

// The file's values, with the previous reading of each setting that `check` refuses, and a warning
// for it. Nullopt if there is no previous reading that passes.
using ValuesCheck = std::function<Result<void>(const FileValues&)>;
std::optional<FileValues> without_new_errors(const ConfigFile& file, const ValuesCheck& check,
                                             std::vector<std::string>* warnings);

}  // namespace dkron::config
