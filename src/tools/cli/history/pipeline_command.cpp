// `dkron pipeline`: one run of a job together with all jobs below it.
#include <array>
#include <boost/json.hpp>

#include "lib/base/assert.h"
#include "lib/base/try.h"
#include "lib/net/http/http.h"
#include "tools/cli/commands.h"
#include "tools/cli/history/pipeline_calls.h"
#include "tools/cli/history/pipeline_text.h"
#include "tools/cli/jobs/job_support.h"
#include "tools/cli/output/changes.h"

namespace dkron::cli {
namespace {

constexpr Option kPipelineWait{
    "wait", Type::Bool, "",
    "Show progress until the pipeline run ends, and exit with status 1 unless it succeeds"};
constexpr Option kPipelineDryRun{"dry-run", Type::Bool, "",
                                 "List the steps that would start, and run nothing"};
constexpr std::array kPipelineListOptions{
    kApiAddr, kWhere, kSince,
    Option{"limit", Type::Int, "20", "With JOB, the maximum number of runs, up to 100"}};
constexpr std::array kPipelineShowOptions{kApiAddr, kPipelineWait};
constexpr std::array kPipelineResumeOptions{
    kApiAddr, kPipelineDryRun, kPipelineWait,
    Option{"from", Type::String, "", "Repeat this step and those below it, even if they succeeded"},
    Option{"include-may-have-run", Type::Bool, "",
           "Also start steps whose run or record was lost, which may then run twice"}};
constexpr std::array kPipelineMarkOptions{
    kApiAddr,
    kPipelineDryRun,
    kPipelineWait,
    Option{"done", Type::Bool, "", "Count the step as a success. Required."},
    Option{"pipeline", Type::String, "", "Another job of the pipeline, if STEP is no longer in it"},
    Option{"reason", Type::String, "", "How the work was done, in at most 500 bytes. Required."},
    Option{"value", Type::String, "",
           "Value for the steps below it, as NAME=VALUE. Can be repeated."}};
constexpr std::array kPipelineCancelOptions{
    kApiAddr,
    Option{"dry-run", Type::Bool, "", "List the steps that would end, and cancel nothing"}};

PipelineRunRef named_pipeline_run(const Flags& flags) {
  DK_ASSERT(!flags.positional.empty());
  return {flags.positional[0], flags.positional.size() > 1 ? flags.positional[1] : "latest"};
}

// `change` is the server's response. With --wait, the data also says whether the run succeeded.
Result<Reply> finish_pipeline_change(const Flags& flags, const ApiClient& client,
                                     const PipelineRunRef& run, json::object change) {
  change["dry_run"] = flags.is_on("dry-run");
  if (!flags.is_on("wait")) return Reply{.data = std::move(change)};
  return after_waiting(std::move(change), follow_pipeline_run(client, run, false));
}

Result<Reply> list_all_pipelines(const Flags& flags) {
  if (flags.has("since")) return usage_error("--since needs a job name");
  if (flags.has("limit")) return usage_error("--limit needs a job name");
  DK_ASSIGN(const std::string filters, where_query(flags));
  const ApiClient client = client_of(flags);
  const std::string path = "/v1/pipelines?limit=500" + filters + "&cursor=";
  json::array pipelines;
  for (std::string cursor;;) {
    DK_ASSIGN(auto page, object_from(client.call("GET", path + net::encode_query(cursor))));
    for (const json::value& pipeline : array_in(page, "pipelines")) pipelines.push_back(pipeline);
    if (!page["next_cursor"].is_string()) break;
    cursor = text_of(page, "next_cursor");
  }
  return Reply{.data = std::move(pipelines)};
}

Result<Reply> list_pipelines(const Flags& flags) {
  if (flags.positional.empty()) return list_all_pipelines(flags);
  if (flags.has("where")) return usage_error("--where cannot be used with a job name");
  const std::string path = job_path(flags.positional.front()) +
                           "/pipeline-runs?limit=" + flags.get("limit", kPipelineListOptions);
  DK_ASSIGN(Reply reply, fetch_list(flags, path, "finished_at"));
  reply.table = &kPipelineRunTable;
  return reply;
}

Result<Reply> show_pipeline(const Flags& flags) {
  const PipelineRunRef named = named_pipeline_run(flags);
  const ApiClient client = client_of(flags);
  DK_ASSIGN(auto run, object_from(client.get_list(named.path()).transform(take_body)));
  if (flags.is_on("wait")) {
    DK_ASSIGN(run, await_pipeline_run(client, named, text_of(run, "status") != "running"));
  }
  return Reply{.data = run,
               .text = shows_text(flags) ? pipeline_text(run, named.job) : "",
               .status = flags.is_on("wait") && text_of(run, "status") != "success" ? 1 : 0};
}

Result<Reply> resume_pipeline(const Flags& flags) {
  const std::string from = flags.get("from", kPipelineResumeOptions);
  if (flags.has("from") && from.empty()) return usage_error("--from needs the name of a step");
  PipelineRunRef named =
      flags.positional.empty() ? PipelineRunRef{from, "latest"} : named_pipeline_run(flags);
  json::object request{{"dry_run", flags.is_on("dry-run")},
                       {"include_may_have_run", flags.is_on("include-may-have-run")}};
  if (!from.empty()) request["from"] = from;
  const ApiClient client = client_of(flags);
  DK_ASSIGN(const auto run, change_pipeline_run(client, named, "resume", request));
  named.id = text_of(run, "id");
  print_line("pipeline run " + named.id +
             (flags.is_on("dry-run") ? " would resume from " : " resumed from ") +
             step_names_text(strings_in(run, "steps")));
  return finish_pipeline_change(flags, client, named, run);
}

Result<Reply> mark_pipeline_step(const Flags& flags) {
  PipelineRunRef named = named_pipeline_run(flags);
  if (!flags.is_on("done")) return usage_error("--done is required");
  if (!flags.has("reason")) return usage_error("--reason is required");
  DK_ASSIGN(const auto values, read_pairs_flag(flags, "value"));
  const bool is_dry_run = flags.is_on("dry-run");
  const std::string step = named.job;
  if (flags.has("pipeline")) named.job = flags.get("pipeline", kPipelineMarkOptions);
  const json::object request{{"step", step},
                             {"reason", flags.get("reason", kPipelineMarkOptions)},
                             {"values", values},
                             {"dry_run", is_dry_run}};
  const ApiClient client = client_of(flags);
  DK_ASSIGN(const auto run, change_pipeline_run(client, named, "mark", request));
  named.id = text_of(run, "id");
  const std::string next = step_names_text(strings_in(run, "steps"));
  print_line("pipeline run " + named.id + ": step " + step +
             (is_dry_run ? " would be marked as done" : " marked as done") +
             (next.empty() ? "" : "; next: " + next));
  return finish_pipeline_change(flags, client, named, run);
}

Result<Reply> cancel_pipeline(const Flags& flags) {
  const PipelineRunRef named = named_pipeline_run(flags);
  json::object request;
  request["dry_run"] = flags.is_on("dry-run");
  const ApiClient client = client_of(flags);
  DK_ASSIGN(const auto run, change_pipeline_run(client, named, "cancel", request));
  print_line("pipeline run " + text_of(run, "id") +
             (flags.is_on("dry-run") ? ": would cancel " : ": canceling ") +
             step_names_text(strings_in(run, "steps")));
  return finish_pipeline_change(flags, client, named, run);
}

}  // namespace

Command pipeline_command() {
  const char* no_job = "expected a job name and an optional run";
  const FlagRule dry_run_cannot_wait{"dry-run", FlagRule::Kind::Excludes, "wait"};
  Command group;
  group.name = "pipeline";
  group.summary = "Show, resume and cancel runs of jobs that depend on each other";
  group.description =
      "Shows, resumes and cancels runs of jobs that depend on each other. RUN is the number in "
      "the\n"
      "column RUN, of the pipeline run or of any of its steps. It can also be a step's\n"
      "$DKRON_RUN_ID, which makes JOB optional.";
  group.is_ours = true;
  group.commands = {
      {"cancel",
       "Cancel a pipeline run",
       "Ends the running and waiting steps of a pipeline run, by default of the latest one.\n"
       "Steps with `on_parent: finally` still run.",
       {"JOB [RUN]", no_job},
       kPipelineCancelOptions,
       cancel_pipeline,
       {}},
      {"list", "List all pipelines, or the pipeline runs that include a job", "",
       Operands("[JOB]").refusing_empty(kNoJobName), kPipelineListOptions, list_pipelines,
       list_of(kPipelineTable, kPipelineRunTable)},
      {.name = "mark",
       .summary = "Accept a step whose work was done by hand",
       .description = "Counts an unsuccessful step as a success, by default in its latest pipeline "
                      "run.\nThe steps below it continue.",
       .operands = {"STEP [RUN]", no_job},
       .options = kPipelineMarkOptions,
       .run = mark_pipeline_step,
       .commands = {},
       .rules = {dry_run_cannot_wait}},
      {.name = "resume",
       .summary = "Resume a pipeline run from its failed steps",
       .description =
           "Starts the failed steps of a pipeline run again, by default of the latest one. The\n"
           "scheduled time and the steps that succeeded are kept. With --from, JOB is optional.",
       .operands = Operands("JOB [RUN]", no_job).unless({"from"}),
       .options = kPipelineResumeOptions,
       .run = resume_pipeline,
       .commands = {},
       .rules = {dry_run_cannot_wait},
       .target_flags = {"from"}},
      {"show",
       "Show the outcome of every step of a pipeline run",
       "Shows a pipeline run as a tree, by default the latest one. JOB is any of its jobs.\n"
       "RUN is the number in the column RUN, or a step's $DKRON_RUN_ID.",
       {"JOB [RUN]", no_job},
       kPipelineShowOptions,
       show_pipeline,
       summary_with(kStepTable)},
  };
  return group;
}

}  // namespace dkron::cli
