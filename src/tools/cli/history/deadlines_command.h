// `dkron deadlines`, and what other commands show of deadlines and expected ends.
#pragma once

#include <map>
#include <string>

#include "tools/cli/api_command.h"

namespace dkron::cli {

// `query` is that of GET /v1/deadlines. It prints a note if there are more than it returns.
Result<json::array> fetch_deadlines(const ApiClient& client, const std::string& query);
extern const Table kDeadlineTable;
// One line, without the job's name.
std::string deadline_summary(const json::object& deadline);

// When the running executions of each job will have ended. Empty if the server cannot tell.
using ExpectedEnds = std::map<std::string, Instant>;
ExpectedEnds fetch_expected_ends(const ApiClient& client);

}  // namespace dkron::cli
