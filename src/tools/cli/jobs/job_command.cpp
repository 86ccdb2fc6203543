// `dkron job`: jobs from the command line, over the REST API. The original has no such commands.

#include "lib/base/try.h"
#include "tools/cli/commands.h"
#include "tools/cli/jobs/job_files.h"
#include "tools/cli/jobs/job_support.h"

namespace dkron::cli {
namespace {

Result<int> get_job(const Flags& flags) {
  const auto name = single_name(flags);
  if (!name) return fail(name.error());
  return print_document(flags, job_path(*name));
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
    DK_ASSIGN(const auto answer, client.ask("POST", job_path(name) + action));
    if (!ApiClient::is_success(answer)) return ApiClient::failure(answer);
    print_warning_of(answer);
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
      "NAME, cancels the runs that --all, --node or --where selects.\n"
      "EXECUTION may also be the ID of a run or a pipeline run.";
  cancel.arguments = "[NAME [EXECUTION]]";
  cancel.options = cancel_options();
  cancel.run = cancel_runs;
  cancel.rules = {{"all", FlagRule::Kind::Excludes, "where"}};
  group.commands = {
      std::move(cancel),
      with_job_filters({"delete", "Delete jobs", "", "[NAME...]", kPlainOptions, delete_jobs, {}}),
      with_job_filters(
          {"disable", "Disable scheduled runs", "", "[NAME...]", kPlainOptions, disable_jobs, {}}),
      with_job_filters(
          {"enable", "Enable scheduled runs", "", "[NAME...]", kPlainOptions, enable_jobs, {}}),
      {"get", "Show a job", "", "NAME", kDocumentOptions, get_job, {}},
      job_backfill_command(),
      job_logs_command(),
      {"replay",
       "Replay an earlier execution",
       "Starts a run with the inputs and the scheduled time of an earlier execution. The run\n"
       "uses the job's current definition. EXECUTION may also be the ID of a run.",
       "NAME EXECUTION",
       replay_options(),
       replay_run,
       {}},
      with_job_filters({"run", "Run a job now", "", "[NAME]", run_options(), run_job, {}}),
  };
  for (const auto& more :
       {job_list_commands(), job_status_commands(), job_ledger_commands(), job_hold_commands()})
    group.commands.insert(group.commands.end(), more.begin(), more.end());
  add_job_file_commands(&group);
  return group;
}

}  // namespace dkron::cli
