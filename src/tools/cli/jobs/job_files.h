// The `dkron job` commands that work with job files: apply, diff, validate, export, rollback,
// schema, convert, create and edit. Their logic is in jobfile/.
#pragma once

#include <span>
#include <string>
#include <vector>

#include "domain/model/jobs/job.h"
#include "extensions/executor/registry.h"
#include "tools/cli/api_command.h"

namespace dkron::cli {

// Adds them to the group, and sorts its commands by name.
void add_job_file_commands(Command* group);

std::vector<Command> job_apply_commands();   // job_apply.cpp
std::vector<Command> job_export_commands();  // job_export.cpp
Command job_convert_command();               // job_convert.cpp
Command job_create_command();                // job_create.cpp
Command job_edit_command();                  // job_edit.cpp

inline constexpr Option kJobFileFormat{"format", Type::String, "yaml",
                                       "Output format: yaml or json"};
bool wants_json_file(const Flags& flags);
// The tags of --tag, with the count 1 unless they have one. By default, any one node.
Result<model::StringMap> read_one_node_tags(const Flags& flags);

// The built-in executors, for their checks only.
const executor::Registry& executors_for_checks();

// On standard error, each on its own line after `prefix`.
void print_notes(const std::string& prefix, const std::vector<std::string>& notes);
// The same, with the times and durations of a terminal.
void print_warnings(std::vector<std::string> warnings, const std::string& prefix = "warning: ");
// Unlike print(), it reports a full disk, which would leave a job file with only some of its jobs.
Result<Reply> print_job_file(const std::string& text);

}  // namespace dkron::cli
