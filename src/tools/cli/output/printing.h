// The flag --format, and printing a command's Reply in the format that it selects.
//
// Blocking; one thread.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "tools/cli/command.h"

namespace dkron::cli {

// The values that --format accepts. Empty if the command has no such flag.
std::vector<std::string_view> formats_of(const Command& command);
// Nullopt if the command declares the flag itself, or has none.
std::optional<config::Option> format_option_of(const Command& command);
Result<void> check_format(const Command& command, const config::Flags& flags);

// The JSON text, converted to YAML if --format asks for that.
std::string formatted(const config::Flags& flags, const std::string& json_text);
// What the reply puts on standard output.
std::string output_text(const Output& output, const config::Flags& flags, const Reply& reply);

// Runs a command whose flags have been checked, and returns its exit status. While it runs for any
// format but text, standard output is redirected to standard error.
Result<int> run_and_print(const Command& command, const config::Flags& flags);

}  // namespace dkron::cli
