// Links from help texts and errors to the manual.
//
// A link points to the server that the command would call. Without such a server, it points to the
// installed copy of the manual. Blocking; no state.
#pragma once

#include <string>

#include "tools/cli/command.h"

namespace dkron::cli {

// The section that describes the command, such as "docs/jobs.md#holding-a-job".
std::string manual_section_of(const Found& found);
std::string help_link(const Found& found, const config::Flags& flags);
// To the section about the error's cause, or else to that of the command. Of several servers, it
// picks one that responds.
std::string error_link(const Found& found, const config::Flags& flags, const Error& error);
// A link that needs no server: to the installed manual, or else the section's path.
std::string offline_link(const std::string& section);

}  // namespace dkron::cli
