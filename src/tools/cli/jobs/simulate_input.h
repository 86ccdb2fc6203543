// Where `dkron simulate` gets its jobs, calendars and durations from. Blocks.
#pragma once

#include <boost/json/fwd.hpp>
#include <optional>
#include <set>
#include <span>
#include <string>

#include "tools/cli/api_client.h"
#include "tools/simulate/scenario.h"

namespace dkron::cli {

void warn_about_input(const std::string& text);
Result<boost::json::array> fetch_objects(const ApiClient& client, const std::string& path);

// Both add jobs and calendars to a scenario that has its range and time zone, and print warnings.
Result<void> add_jobs_of_files(std::span<const std::string> paths, simulate::Scenario* scenario);
// `unused` gets the names of the jobs that have never run.
Result<void> add_jobs_of_cluster(const ApiClient& client, simulate::Scenario* scenario,
                                 std::set<std::string>* unused);

// The median duration of the job's latest executions; nullopt if none has finished.
Result<std::optional<Duration>> observe_duration(const ApiClient& client, const std::string& job);

}  // namespace dkron::cli
