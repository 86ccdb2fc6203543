// `dkron job`: jobs from the command line, over the REST API. The original has no such commands.
#include <array>
#include <boost/json.hpp>

#include "cli/commands.h"
#include "cli/job_files.h"
#include "cli/job_support.h"
#include "cli/table.h"
#include "net/http.h"

namespace dkron::cli {
namespace {

constexpr std::array kJobListOptions{
    kApiAddr, kFormat,
    Option{"filter", Type::String, "",
           "Show only jobs whose name or display name contains this text"},
    Option{"limit", Type::Int, "", "Maximum number of jobs to show. By default, all are shown."}};
constexpr std::array kExecutionsOptions{
    kApiAddr, kFormat, Option{"limit", Type::Int, "20", "Maximum number of executions to show"},
    Option{"output", Type::Bool, "", "Also show the output of each execution"}};

// ---- list

std::string job_table(const json::array& jobs) {
  std::vector<std::vector<std::string>> rows;
  for (const json::value& value : jobs) {
    const json::object* job = value.if_object();
    if (job == nullptr) continue;
    const std::string parent = job->contains("parents") ? "several" : text_of(*job, "parent_job");
    const std::string status = text_of(*job, "status");
    rows.push_back(
        {text_of(*job, "name"), parent.empty() ? text_of(*job, "schedule") : "after " + parent,
         is_true(*job, "disabled") ? "disabled"
         : status.empty()          ? "-"
                                   : status,
         time_of(*job, "next"), text_of(*job, "success_count"), text_of(*job, "error_count")});
  }
  return format_table({"NAME", "SCHEDULE", "STATUS", "NEXT", "OK", "FAILED"}, rows);
}

Result<int> list_jobs(const Flags& flags) {
  std::string path = "/v1/jobs?_start=0";
  if (flags.has("limit")) path += "&_end=" + flags.get("limit", kJobListOptions);
  if (flags.has("filter"))
    path += "&q=" + net::encode_segment(flags.get("filter", kJobListOptions));
  return print_list(flags, kJobListOptions, path, job_table);
}

// ---- get, delete

Result<int> get_job(const Flags& flags) {
  const auto name = single_name(flags);
  if (!name) return fail(name.error());
  const auto body = client_of(flags).call("GET", job_path(*name) + "?pretty");
  if (!body) return fail(body.error());
  print_line(*body);
  return 0;
}

Result<int> delete_jobs(const Flags& flags) {
  if (flags.positional.empty()) return usage_error("expected at least one job name");
  const ApiClient client = client_of(flags);
  for (const std::string& name : flags.positional) {
    if (name.empty()) return usage_error("a job name must not be empty");
    if (auto answer = client.call("DELETE", job_path(name)); !answer) return fail(answer.error());
    print_line("job " + name + " deleted");
  }
  return 0;
}

Result<int> toggle_jobs(const Flags& flags, bool disable) {
  if (flags.positional.empty()) return usage_error("expected at least one job name");
  const ApiClient client = client_of(flags);
  const std::string action = disable ? "/toggle?disabled=true" : "/toggle?disabled=false";
  for (const std::string& name : flags.positional) {
    if (auto answer = client.call("POST", job_path(name) + action); !answer)
      return fail(answer.error());
    print_line("job " + name + (disable ? " disabled" : " enabled"));
  }
  return 0;
}

Result<int> disable_jobs(const Flags& flags) {
  return toggle_jobs(flags, true);
}

Result<int> enable_jobs(const Flags& flags) {
  return toggle_jobs(flags, false);
}

// ---- executions

// The line above an output; one of which only the end is there says so.
std::string output_title(const json::object& execution) {
  std::string title = "\n--- " + text_of(execution, "id");
  if (!is_true(execution, "output_truncated")) return title + "\n";
  const std::string bytes = text_of(execution, "output_bytes");
  return title + (bytes.empty() ? " (truncated)\n"
                                : " (truncated: showing the end of " + bytes + " bytes)\n");
}

std::string execution_table(const json::array& executions, bool with_output) {
  std::vector<std::vector<std::string>> rows;
  std::string outputs;
  for (const json::value& value : executions) {
    const json::object* e = value.if_object();
    if (e == nullptr) continue;
    rows.push_back({text_of(*e, "id"), time_of(*e, "started_at"), time_of(*e, "finished_at"),
                    text_of(*e, "node_name"), text_of(*e, "attempt"), execution_result(*e)});
    if (with_output) outputs += output_title(*e) + text_of(*e, "output") + "\n";
  }
  return format_table({"ID", "STARTED", "FINISHED", "NODE", "ATTEMPT", "RESULT"}, rows) + outputs;
}

Result<int> list_executions(const Flags& flags) {
  const auto name = single_name(flags);
  if (!name) return fail(name.error());
  const bool with_output = config::read_bool(flags.get("output", kExecutionsOptions));
  return print_list(
      flags, kExecutionsOptions,
      job_path(*name) + "/executions?_start=0&_end=" + flags.get("limit", kExecutionsOptions),
      [with_output](const json::array& found) { return execution_table(found, with_output); });
}

}  // namespace

Command job_command() {
  Command group;
  group.name = "job";
  group.summary = "Manage and run jobs";
  group.is_ours = true;
  Command cancel;
  cancel.name = "cancel";
  cancel.summary = "Cancel runs";
  cancel.description =
      "Cancels one execution of a job, or all of its runs if EXECUTION is omitted. Without\n"
      "NAME, cancels the runs that --all, --node or --where selects.";
  cancel.arguments = "[NAME [EXECUTION]]";
  cancel.options = cancel_options();
  cancel.run = cancel_runs;
  cancel.rules = {{"all", FlagRule::Kind::Excludes, "where"}};
  group.commands = {
      std::move(cancel),
      {"delete", "Delete jobs", "", "NAME...", kPlainOptions, delete_jobs, {}},
      {"disable", "Disable scheduled runs", "", "NAME...", kPlainOptions, disable_jobs, {}},
      {"enable", "Enable scheduled runs", "", "NAME...", kPlainOptions, enable_jobs, {}},
      {"executions",
       "List the recent executions of a job",
       "",
       "NAME",
       kExecutionsOptions,
       list_executions,
       {}},
      {"get", "Show a job as JSON", "", "NAME", kPlainOptions, get_job, {}},
      {"list", "List jobs", "", "", kJobListOptions, list_jobs, {}},
      {"logs",
       "Show the output of an execution",
       "Shows the output of an execution. If EXECUTION is omitted, shows the latest one.",
       "NAME [EXECUTION]",
       logs_options(),
       show_logs,
       {}},
      {"replay",
       "Replay an earlier execution",
       "Starts a run with the inputs and the scheduled time of an earlier execution. The run\n"
       "uses the job's current definition.",
       "NAME EXECUTION",
       replay_options(),
       replay_run,
       {}},
      {"run", "Run a job now", "", "NAME", run_options(), run_job, {}},
  };
  add_job_file_commands(&group);
  return group;
}

}  // namespace dkron::cli
