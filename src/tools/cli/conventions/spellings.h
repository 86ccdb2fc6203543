// The words and flags that work in every command of their kind, whatever it was first called:
// `ls`, `get`, `delete`, --since and --until, --format, --watch and --context. Pure functions.
#pragma once

#include <string>
#include <vector>

#include "tools/cli/command.h"

namespace dkron::cli {

// The other words for the command at `path`, such as "dkron job list".
std::vector<std::string> aliases_of(const std::string& path);
// Whether the command shows a list or a status, and changes nothing.
bool is_view(const Found& found);

// Adds the flags that the command has by convention.
void add_conventional_flags(Found* found);
// Renames --since and --until for a command that reads them as --from and --to.
Result<void> rename_range_flags(const Found& found, config::Flags* flags);

}  // namespace dkron::cli
