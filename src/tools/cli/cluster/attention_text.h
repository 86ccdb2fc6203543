// The server's attention list and its outages, as text.
#pragma once

#include <string>

#include "tools/cli/api_command.h"

namespace dkron::cli {

// Entries of the attention list, or findings. The manual's sections are those of `server_url`.
std::string attention_entries_text(const json::array& entries, const std::string& server_url);
// With a line about the jobs that the list leaves out.
std::string attention_text(const json::object& attention, const std::string& server_url);

// "TIME to TIME (42s): quorum was lost".
std::string outage_text(const json::object& outage);

}  // namespace dkron::cli
