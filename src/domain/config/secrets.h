// Masks the settings of an agent, so that they can be shown to API clients and sent to others.
//
// The rule is an allow-list: a text value is masked unless its setting is known to hold no secret.
// A new setting is therefore masked by default. Pure functions, thread-safe.
#pragma once

#include <map>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace dkron::config {

inline constexpr std::string_view kMask = "***";

// `value`, or kMask. An empty value stays empty, which shows that the setting is not in use.
std::string mask_value(std::string_view setting, std::string_view value);

// Takes Loaded::values, and returns the items of each setting. An unset one has no items.
using MaskedSettings = std::map<std::string, std::vector<std::string>>;
MaskedSettings mask_settings(const std::map<std::string, std::string>& values);

// Takes the arguments after the program name. Unknown flags and stray arguments are masked too,
// because a secret that lacks its quotes is split into several arguments.
std::vector<std::string> mask_command_line(std::span<const std::string> arguments);

}  // namespace dkron::config
