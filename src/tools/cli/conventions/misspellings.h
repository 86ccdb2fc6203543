// Misspelled names: refusing them where a command would select nothing, and suggesting others.
//
// A name that the caller may not read counts as one that does not exist. If the names cannot be
// listed, the command runs and fails as it would otherwise. Blocking; no state.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "tools/cli/command.h"

namespace dkron::cli {

// Up to three of the candidates that are nearest to `word`, as in `"a" or "b"`. Empty if none is
// near, or if `word` is among them. `prefix` is shown before each.
std::string nearest_names(std::string_view word, std::vector<std::string> candidates,
                          const std::string& prefix = {});
// The message, followed by the question whether the user meant `nearest`, unless that is empty.
std::string with_suggestion(const std::string& message, const std::string& nearest);

// Fails if a filter has a name that neither exists nor occurs in the history.
Result<void> check_filter_names(const Found& found, const config::Flags& flags);
// Adds a suggestion if a name on the command line has caused the error.
Error suggest_names(const Found& found, const config::Flags& flags, Error error);

}  // namespace dkron::cli
