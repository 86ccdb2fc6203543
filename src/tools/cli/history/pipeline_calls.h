// Requests about pipeline runs that `dkron pipeline` shares with `dkron job`. They block.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "tools/cli/api_command.h"

namespace dkron::cli {

struct PipelineRunRef {
  std::string job;  // Any of its jobs.
  std::string id;   // Or "latest".

  std::string path() const;
};

// Posts to the run's route `action`, and prints the server's warning.
Result<json::object> change_pipeline_run(const ApiClient& client, const PipelineRunRef& run,
                                         const std::string& action, const json::object& request);

// Returns the run once it has finished, and outlasts a failover. Unless `is_quiet`, each change of
// a step is a line on standard error. NotFound only if the run never appeared.
Result<json::object> await_pipeline_run(const ApiClient& client, PipelineRunRef run, bool is_quiet);
// Prints the result of a finished run on standard error. Returns the exit status.
int report_pipeline_result(const json::object& ended, const std::string& job);
// Both of these.
Result<int> follow_pipeline_run(const ApiClient& client, const PipelineRunRef& run, bool is_quiet);

// Resumes the runs that the holds of these jobs stopped. Without a `choice`, it asks on a terminal,
// and otherwise prints the command. Returns the exit status.
Result<int> offer_to_resume(const ApiClient& client, const std::vector<std::string>& jobs,
                            std::optional<bool> choice);

}  // namespace dkron::cli
