// `dkron job`: jobs from the command line, over the REST API. The original has no such commands.

#include "lib/base/try.h"
#include "tools/cli/commands.h"
#include "tools/cli/jobs/job_files.h"
#include "tools/cli/jobs/job_support.h"
#include "tools/cli/output/changes.h"

namespace dkron::cli {
namespace {

Result<Reply> get_job(const Flags& flags) {
  return fetch_document(flags, job_path(flags.positional.front()));
}

Result<Reply> delete_jobs(const Flags& flags) {
  const ApiClient client = client_of(flags);
  return change_each(flags, "job", "deleted", [&client](const std::string& name) -> Result<void> {
    DK_ASSIGN(const auto response, client.ask("DELETE", job_path(name)));
    if (!ApiClient::is_success(response)) return ApiClient::failure(response);
    print_warning_of(response);
    print_line("job " + name + " deleted");
    return {};
  });
}

Result<Reply> toggle_jobs(const Flags& flags, bool disable) {
  const ApiClient client = client_of(flags);
  const std::string action = disable ? "/toggle?disabled=true" : "/toggle?disabled=false";
  const std::string result = disable ? "disabled" : "enabled";
  return change_each(flags, "job", result, [&](const std::string& name) -> Result<void> {
    DK_ASSIGN(const auto answer, client.ask("POST", job_path(name) + action));
    if (!ApiClient::is_success(answer)) return ApiClient::failure(answer);
    print_warning_of(answer);
    print_line("job " + name + " " + result);
    return {};
  });
}

Result<Reply> disable_jobs(const Flags& flags) {
  return toggle_jobs(flags, true);
}

Result<Reply> enable_jobs(const Flags& flags) {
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
      "Cancels one run of a job on all its nodes, or all of its runs if RUN is omitted. Without\n"
      "NAME, cancels the runs that --all, --node or --where selects.\n"
      "RUN is the number in the column RUN, or $DKRON_RUN_ID, which makes NAME optional. An\n"
      "execution's ID cancels the run only on that node.";
  cancel.operands = Operands("[NAME [RUN]]", "expected a job name, --where, --node or --all")
                        .unless({"where", "node", "all"});
  cancel.options = cancel_options();
  cancel.run = cancel_runs;
  cancel.rules = {{"all", FlagRule::Kind::Excludes, "where"}};
  group.commands = {
      std::move(cancel),
      with_job_filters(
          {"delete", "Delete jobs", "", job_names("[NAME...]"), kPlainOptions, delete_jobs, {}}),
      with_job_filters({"disable",
                        "Disable scheduled runs",
                        "",
                        job_names("[NAME...]"),
                        kPlainOptions,
                        disable_jobs,
                        {}}),
      with_job_filters({"enable",
                        "Enable scheduled runs",
                        "",
                        job_names("[NAME...]"),
                        kPlainOptions,
                        enable_jobs,
                        {}}),
      {"get", "Show a job", "", one_job_name(), kPlainOptions, get_job, document_output()},
      job_backfill_command(),
      job_logs_command(),
      {"replay",
       "Replay an earlier run",
       "Starts a run with the inputs and the scheduled time of an earlier one, and the job's\n"
       "current definition. RUN is the number in the column RUN, an execution's ID, or\n"
       "$DKRON_RUN_ID, which makes NAME optional.",
       {"NAME RUN", "expected a job name and a run"},
       replay_options(),
       replay_run,
       {}},
      with_job_filters(
          {"run", "Run a job now", "", {"[NAME]", kNoJobName}, run_options(), run_job, {}}),
  };
  for (const auto& more :
       {job_list_commands(), job_status_commands(), job_ledger_commands(), job_hold_commands()})
    group.commands.insert(group.commands.end(), more.begin(), more.end());
  add_job_file_commands(&group);
  return group;
}

}  // namespace dkron::cli
