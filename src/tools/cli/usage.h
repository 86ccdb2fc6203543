// The texts that tell how a command is used, in the layout of the reference (spec cli 2).
//
// No state.
#pragma once

#include <string>

#include "tools/cli/command.h"

namespace dkron::cli {

std::string usage_text(const Found& found);
// With examples, and a link to the manual on the server that `flags` select.
std::string help_text(const Found& found, const config::Flags& flags);
// "dkron raft list-peers [flags]"
std::string usage_line(const Found& found);
// What the user may have meant by an unknown word; "" when nothing is near.
std::string suggestions(const Command& group, const std::string& word);

}  // namespace dkron::cli
