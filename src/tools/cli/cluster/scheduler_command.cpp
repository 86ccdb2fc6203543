// `dkron scheduler`: pausing and resuming scheduled launches, over the REST API.
#include <algorithm>
#include <array>
#include <boost/json.hpp>
#include <cstdlib>
#include <string>
#include <vector>

#include "core/runner/due_jobs.h"
#include "lib/base/text/lists.h"
#include "tools/cli/api_command.h"
#include "tools/cli/commands.h"
#include "tools/cli/history/deadlines_command.h"
#include "tools/cli/history/pipeline_text.h"
#include "tools/cli/jobs/job_support.h"
#include "tools/cli/output/columns.h"
#include "tools/cli/time_text.h"

namespace dkron::cli {
namespace {

constexpr std::array kResumeOptions{
    kApiAddr,
    Option{"dry-run", Type::Bool, "", "Show what would run, and leave the scheduler paused"},
    Option{
        "missed", Type::String, "policy",
        "For the times that came due: policy (each job's missed-run policy) or skip (run none)"}};

Result<json::object> call_scheduler(const Flags& flags, const std::string& method,
                                    const std::string& path) {
  const auto body = client_of(flags).call(method, "/v1/scheduler" + path);
  if (!body) return fail(body.error());
  const auto value = parse(*body);
  if (!value) return fail(value.error());
  if (!value->is_object() || !value->as_object().contains("paused"))
    return fail(ErrorCode::Corrupt, "the server's response has no scheduler state");
  return value->as_object();
}

std::vector<json::object*> due_jobs_in(json::object& response) {
  std::vector<json::object*> jobs;
  json::value* list = response.if_contains("due_jobs");
  if (list == nullptr || !list->is_array()) return jobs;
  for (json::value& job : list->as_array()) {
    if (job.is_object()) jobs.push_back(&job.as_object());
  }
  return jobs;
}

std::string pending_runs_report(const json::object& response) {
  std::vector<runner::PendingRun> runs;
  for (const json::value& element : array_in(response, "pending")) {
    if (const json::object* run = element.if_object())
      runs.push_back({text_of(*run, "job"), text_of(*run, "kind"), run->contains("may_have_run")});
  }
  std::string text = runs.empty() ? "" : "Runs that wait, and start when the scheduler runs:\n";
  const std::size_t shown = std::min(runs.size(), runner::kDueJobLinesLimit);
  for (std::size_t index = 0; index < shown; ++index)
    text += "  " + runner::describe(runs[index]) + "\n";
  if (shown < runs.size()) text += "  and " + std::to_string(runs.size() - shown) + " more\n";
  if (is_true(response, "lacks_reports")) text += runner::describe_repeat_risk(runs);
  if (const auto running = strings_in(response, "running_jobs"); !running.empty())
    text +=
        "Jobs that count as running: " + joined(running) +
        "\n  If such a run is recorded as lost, it may be retried, or start its failure and"
        "\n  `finally` steps, even if it has succeeded. A hold keeps such a step from starting.\n";
  return text;
}

std::string due_jobs_report(json::object& response, const std::string& heading) {
  std::vector<runner::DueJob> jobs;
  for (const json::object* job : due_jobs_in(response)) {
    const auto number = [job](std::string_view name) {
      return static_cast<std::uint32_t>(std::strtoul(text_of(*job, name).c_str(), nullptr, 10));
    };
    jobs.push_back(
        {text_of(*job, "name"), parse_rfc3339(text_of(*job, "first_due")).value_or(Instant()),
         number("due_count"), is_true(*job, "count_is_minimum"), number("runs"),
         is_true(*job, "one_off"), text_of(*job, "needs"), is_true(*job, "may_have_run")});
  }
  const std::string pending = pending_runs_report(response);
  if (jobs.empty()) return pending.empty() ? "No job is due.\n" : pending;
  std::string text = heading + "\n" + with_shown_times(runner::due_jobs_text(jobs));
  if (is_true(response, "may_have_run"))
    text +=
        "These times may have run: the old servers have not reported their runs. After the\n"
        "resume, `dkron owed` lists them.\n";
  const auto will_run = [](const runner::DueJob& job) { return job.runs > 0; };
  if (is_true(response, "lacks_reports") && std::ranges::any_of(jobs, will_run))
    text += std::string("The lost servers may already have run these times. ") +
            (is_true(response, "paused") ? "With --missed=skip, none is launched.\n"
                                         : "Check for repeated work.\n");
  return text + pending;
}

std::string pause_origin(const json::object& response) {
  const auto since = parse_rfc3339(text_of(response, "since"));
  const std::string by = text_of(response, "by");
  return "since " + readable_time(since.value_or(Instant())) + (by.empty() ? "" : " by " + by);
}

std::string scheduler_report(json::object& response, const std::string& missed) {
  if (!is_true(response, "paused")) return "The scheduler is running.";
  return "The scheduler has been paused " + pause_origin(response) + ".\n" +
         due_jobs_report(response, "If it is resumed now with --missed=" + missed + ":");
}

Result<Reply> show_scheduler(const Flags& flags) {
  auto response = call_scheduler(flags, "GET", "");
  if (!response) return fail(response.error());
  return Reply{.data = *response, .text = scheduler_report(*response, "policy")};
}

Result<Reply> pause_scheduler(const Flags& flags) {
  const auto response = call_scheduler(flags, "POST", "/pause");
  if (!response) return fail(response.error());
  return Reply{
      .data = *response,
      .text = is_true(*response, "changed")
                  ? "Paused the scheduler. No scheduled runs start until `dkron scheduler resume`."
                  : "The scheduler has already been paused " + pause_origin(*response) + "."};
}

Result<Reply> preview_resume(const Flags& flags, const std::string& missed) {
  auto response = call_scheduler(flags, "GET", "?consistent=true");
  if (!response) return fail(response.error());
  if (missed == "skip") {
    for (json::object* job : due_jobs_in(*response)) (*job)["runs"] = 0;
  }
  json::array deadlines;
  if (is_true(*response, "paused")) {
    // An operator's token may not read any job.
    const auto found = fetch_deadlines(client_of(flags), "in_danger=true&resume=" + missed);
    if (!found) print_warnings({"deadlines are not shown: " + found.error().message});
    deadlines = found.value_or(json::array());
  }
  if (!deadlines.empty()) (*response)["deadlines"] = deadlines;
  std::string text = scheduler_report(*response, missed);
  if (!text.ends_with('\n')) text += '\n';
  if (!deadlines.empty()) text += "Deadlines in danger:\n" + table_text(kDeadlineTable, deadlines);
  return Reply{.data = *response, .text = text + "Dry run: nothing was changed."};
}

Result<Reply> resume_scheduler(const Flags& flags) {
  const std::string missed = flags.get("missed", kResumeOptions);
  if (missed != "policy" && missed != "skip") return usage_error("--missed must be policy or skip");
  if (config::read_bool(flags.get("dry-run", kResumeOptions))) return preview_resume(flags, missed);
  auto response = call_scheduler(flags, "POST", "/resume?missed=" + missed);
  if (!response) return fail(response.error());
  return Reply{
      .data = *response,
      .text = is_true(*response, "changed")
                  ? "Resumed the scheduler.\n" + due_jobs_report(*response, "Jobs that came due:")
                  : "The scheduler is already running; nothing was changed."};
}

}  // namespace

Command scheduler_command() {
  Command group;
  group.name = "scheduler";
  group.summary = "Pause and resume scheduled runs";
  group.is_ours = true;
  group.commands = {
      {"pause",
       "Stop launching scheduled runs",
       "Stops launching scheduled runs in the whole cluster until `dkron scheduler resume`.\n"
       "Running jobs, their retries and dependent jobs, and manual runs continue.",
       "",
       kPlainOptions,
       pause_scheduler,
       {}},
      {"resume", "Launch scheduled runs again",
       "Resumes the scheduler and lists the jobs that came due during the pause. Use --dry-run\n"
       "to see the list first.",
       "", kResumeOptions, resume_scheduler, summary_with(kDeadlineTable)},
      {"status",
       "Show whether the scheduler is paused, and which jobs are due",
       "",
       "",
       kPlainOptions,
       show_scheduler,
       {}},
  };
  return group;
}

}  // namespace dkron::cli
