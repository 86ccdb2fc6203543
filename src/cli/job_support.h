// What the `dkron job` commands share.
#pragma once

#include <span>
#include <string>

#include "cli/api_command.h"

namespace dkron::cli {

std::string job_path(const std::string& name);
Result<std::string> single_name(const Flags& flags);  // The one positional argument.
// "running", "success", "cancelled", "lost" or "failed".
std::string execution_result(const json::object& execution);

// job_live.cpp, job_run.cpp
Result<int> run_job(const Flags& flags);
std::span<const Option> run_options();
Result<int> replay_run(const Flags& flags);
std::span<const Option> replay_options();
Result<int> cancel_runs(const Flags& flags);
std::span<const Option> cancel_options();
Result<int> show_logs(const Flags& flags);
std::span<const Option> logs_options();

}  // namespace dkron::cli
