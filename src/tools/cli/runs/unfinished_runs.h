// The waiting and running rows of `dkron runs`, so that other commands show people the same.
#pragma once

#include <boost/json.hpp>
#include <string>
#include <vector>

#include "tools/cli/api_client.h"

namespace dkron::cli {

// The newest 1,000 with this outcome, of one job or of all. There are none if the output is not
// for a terminal, because programs rely on the earlier values, or if the server cannot list them.
std::vector<boost::json::object> fetch_runs_for_terminal(const ApiClient& client,
                                                         const std::string& outcome,
                                                         const std::string& job = "");

}  // namespace dkron::cli
