// Merge: what flags, environment, file and defaults say together, as texts (spec cli 4).
//
// Flags go before the environment, that before the file. Plain values, thread-safe.
#pragma once

#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "domain/config/config.h"
#include "domain/config/file.h"
#include "domain/config/option.h"
#include "lib/base/error.h"

namespace dkron::config {

// Every option by name; a list keeps its items apart, all others have one.
using Settings = std::map<std::string_view, List>;

// DKRON_NODE_NAME for node-name.
std::string variable_name(std::string_view option);

// `name` of an option, or "tags": the variable that sets it, null when it is unset or empty.
const std::string* find_variable(const Sources& sources, std::string_view name);

// Whether a flag, a variable or a key has this name, even with an empty value.
bool is_mentioned(const Sources& sources, const FileValues& file, std::string_view name);

// Nullopt: nobody set it. The error is only `'rpc-port' cannot parse ...`.
Result<std::optional<List>> find_setting(const Sources& sources, const FileValues& file,
                                         const Option& option);

// An error tells all that is wrong with the values.
Result<Settings> merge(const Sources& sources, const FileValues& file,
                       std::span<const Option> options);

// The reference's sentence around `'key' why`. Values are not shown: they may be secrets.
std::unexpected<Error> undecodable(std::string_view key, const std::string& why);
// From an error of check_value() or parse_duration(), without the value.
std::string why_bad(Type type, const Error& error);

}  // namespace dkron::config
