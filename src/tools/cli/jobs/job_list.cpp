// `dkron job list` and `dkron job executions`.
#include <algorithm>
#include <array>
#include <boost/json.hpp>
#include <cstdint>
#include <map>
#include <set>
#include <utility>

#include "extensions/notify/messages/text.h"
#include "lib/base/assert.h"
#include "lib/base/clock.h"
#include "lib/base/text/go_text.h"
#include "lib/base/text/lists.h"
#include "lib/base/try.h"
#include "lib/codec/json_fields.h"
#include "lib/net/http/http.h"
#include "tools/cli/history/deadlines_command.h"
#include "tools/cli/jobs/job_files.h"
#include "tools/cli/jobs/job_support.h"
#include "tools/cli/output/columns.h"
#include "tools/cli/runs/unfinished_runs.h"
#include "tools/cli/time_text.h"

namespace dkron::cli {
namespace {

constexpr std::array kJobListOptions{
    kApiAddr,
    kWhere,
    Option{"pool", Type::String, "", "Show only the jobs of this pool"},
    Option{"filter", Type::String, "",
           "Show only jobs whose name or display name contains this text"},
    Option{"status", Type::String, "",
           "Show only jobs that are running, disabled or enabled, or whose last result is\n"
           "success, failed, partially_failed or untriggered. Use attention for all jobs that are\n"
           "failing, pipeline_failed, auto_disabled, blocked, overdue, deadline_at_risk,\n"
           "deadline_missed, hung, late, missed or owed, or one of these words, or held."},
    Option{"limit", Type::Int, "", "Maximum number of jobs to show. By default, all are shown."}};
constexpr std::array kExecutionsOptions{
    kApiAddr, kSince, Option{"limit", Type::Int, "20", "Maximum number of executions to show"},
    Option{"output", Type::Bool, "", "Also show the output of each execution"}};

using JobNames = std::set<std::string>;

Result<JobNames> find_running_jobs(const Flags& flags) {
  DK_ASSIGN(const auto response, client_of(flags).get_list("/v1/busy"));
  DK_ASSIGN(const auto executions, array_from(response.body));
  if (const std::string why(net::find_header(response.headers, "X-Dkron-Partial")); !why.empty())
    print_warnings({"the status \"running\" may be out of date: " + why});
  JobNames names;
  for (const json::value& execution : executions) {
    if (execution.is_object()) names.insert(text_of(execution.get_object(), "job_name"));
  }
  if (!shows_text(flags)) return names;
  for (const json::object& run : fetch_runs_for_terminal(client_of(flags), "running"))
    names.insert(text_of(run, "job"));
  return names;
}

JobNames find_waiting_jobs(const Flags& flags) {
  const auto attempts =
      array_from(client_of(flags).call("GET", "/v1/waiting?_end=1000")).value_or(json::array());
  if (attempts.size() == 1'000)
    print_notes("note: ", {"only the first 1000 waiting runs are shown as waiting"});
  JobNames names;
  for (const json::value& attempt : attempts) {
    if (attempt.is_object()) names.insert(text_of(attempt.get_object(), "job_name"));
  }
  for (const json::object& run : fetch_runs_for_terminal(client_of(flags), "waiting"))
    names.insert(text_of(run, "job"));
  return names;
}

std::string description_cell(const json::object& job, std::string_view field) {
  constexpr std::size_t kShownBytes = 60;
  const auto lines = split_trimmed(text_of(job, field), '\n');
  return lines.empty() ? "-" : notify::shortened(lines.front(), kShownBytes);
}

std::string job_state_cell(const json::object& job) {
  if (job.contains("+activity")) return text_of(job, "+activity");
  if (is_true(job, "disabled")) return "disabled";
  return job.contains("held_since") ? "held" : text_or_dash(job, "status");
}

std::string last_run_cell(const json::object& job) {
  return relative_time(std::max(instant_of(job, "last_success"), instant_of(job, "last_error")),
                       system_clock().wall());
}

std::string attention_cell(const json::object& job) {
  std::string text = job_attention(job);
  if (text.empty()) text = codec::find_text(codec::find_object(&job, "@AttentionEntry"), "code");
  if (job.contains("held_since")) {
    text += (text.empty() ? "held by " : ", held by ") + text_of(job, "held_by") + ": " +
            text_of(job, "held_reason");
  }
  return text.empty() ? "-" : text;
}

std::string cause_cell(const json::object& entry, std::string_view field) {
  return with_shown_times(text_or_dash(entry, field));
}

// The columns that are not always there come last, so that scripts find the others.
constexpr Column kJobColumns[] = {
    {"NAME", "name"},
    {"SCHEDULE", "name schedule schedules timezone parent_job parents", job_trigger},
    {"STATUS", "+activity disabled held_since status", job_state_cell},
    {"NEXT", "next", time_of},
    {"OK", "success_count"},
    {"FAILED", "error_count"},
    {"LAST", "last_success last_error", last_run_cell},
    {"EXPECTED-END", "+expected_end", time_of, Column::Shown::OnRequest},
    {"ATTENTION",
     "troubles name failed_pipeline_step blocked_by held_since held_by "
     "held_reason @AttentionEntry/code",
     attention_cell, Column::Shown::IfAny},
    {"CAUSE", "@AttentionEntry/cause", cause_cell, Column::Shown::OnRequest},
    {"DESCRIPTION", "description", description_cell, Column::Shown::IfAny}};
constexpr Table kJobTable{"Job JobTroubles", kJobColumns, "name"};

// The entries of the attention list by job.
using JobCauses = std::map<std::string, json::object>;
JobCauses find_job_causes(const Flags& flags, const std::string& filters) {
  const auto list = object_from(client_of(flags).call("GET", "/v1/attention?limit=200" + filters))
                        .value_or(json::object());
  JobCauses causes;
  for (const json::value& entry : array_in(list, "entries")) {
    if (entry.is_object() && entry.get_object().contains("job"))
      causes[text_of(entry.get_object(), "job")] = entry.get_object();
  }
  return causes;
}

// What the table shows of jobs, apart from their own fields.
struct JobActivity {
  JobNames running;
  JobNames waiting{};
  ExpectedEnds ends{};
  JobCauses causes{};
};

void add_job_activity(const JobActivity& activity, Reply* reply) {
  DK_ASSERT(reply->data.is_array());
  bool shows_causes = false;
  for (json::value& value : reply->data.get_array()) {
    if (!value.is_object()) continue;
    json::object& job = value.get_object();
    const std::string name = text_of(job, "name");
    if (activity.waiting.contains(name)) job["+activity"] = "waiting";
    if (activity.running.contains(name)) job["+activity"] = "running";
    if (activity.ends.contains(name)) job["+expected_end"] = format_rfc3339(activity.ends.at(name));
    if (activity.causes.contains(name)) job["@AttentionEntry"] = activity.causes.at(name);
    shows_causes = shows_causes || (!activity.causes.empty() && attention_cell(job) != "-");
  }
  if (!activity.ends.empty()) reply->extra_columns.emplace_back("EXPECTED-END");
  if (shows_causes) reply->extra_columns.emplace_back("CAUSE");
}

Result<std::string> status_query(const std::string& status) {
  constexpr auto kResults =
      std::to_array<std::string_view>({"success", "failed", "partially_failed", "untriggered"});
  if (std::ranges::contains(kResults, status)) return "&status=" + status;
  constexpr auto kReasons = std::to_array<std::string_view>(
      {"failing", "pipeline_failed", "auto_disabled", "blocked", "overdue", "deadline_at_risk",
       "deadline_missed", "no_node", "hung", "late", "missed", "owed", "drops_setting", "held"});
  if (std::ranges::contains(kReasons, status)) return "&attention=" + status;
  if (status == "attention") return "&attention=any";
  if (status == "disabled") return "&disabled=true";
  if (status == "enabled") return "&disabled=false";
  return usage_error("invalid value " + go::quote(status) +
                     " for --status: use running, disabled, enabled, success, failed, "
                     "partially_failed, untriggered, attention, failing, auto_disabled, blocked, "
                     "pipeline_failed, overdue, deadline_at_risk, deadline_missed, late, missed, "
                     "owed, hung or held");
}

// The server cannot filter by the running state.
Result<Reply> list_running_jobs(const Flags& flags, const std::string& path) {
  DK_ASSIGN(const auto running, find_running_jobs(flags));
  DK_ASSIGN(auto all, array_from(client_of(flags).get_list(path).transform(take_body)));
  const std::int64_t limit =
      flags.has("limit") ? config::read_int(flags.get("limit", kJobListOptions)) : INT64_MAX;
  json::array jobs;
  for (json::value& job : all) {
    if (job.is_object() && running.contains(text_of(job.get_object(), "name")) &&
        std::ssize(jobs) < limit)
      jobs.push_back(std::move(job));
  }
  Reply reply{.data = std::move(jobs)};
  if (shows_text(flags))
    add_job_activity({running, {}, fetch_expected_ends(client_of(flags))}, &reply);
  return reply;
}

Result<Reply> list_jobs(const Flags& flags) {
  DK_ASSIGN(const std::string filters, where_query(flags));
  std::string path = "/v1/jobs?_start=0" + filters;
  if (flags.has("pool")) path += "&pool=" + net::encode_query(flags.get("pool", kJobListOptions));
  const std::string status = flags.get("status", kJobListOptions);
  if (flags.has("status") && status != "running") {
    DK_ASSIGN(const auto condition, status_query(status));
    path += condition;
  }
  if (!filters.empty() || flags.has("pool") || path.find("&attention=") != path.npos) {
    DK_ASSIGN(const auto probe, client_of(flags).get_list(path + "&_end=1"));
    const std::string warning(net::find_header(probe.headers, "X-Dkron-Warning"));
    if (!warning.empty()) print_warnings({warning});
  }
  if (flags.has("filter"))
    path += "&q=" + net::encode_segment(flags.get("filter", kJobListOptions));
  const std::string troubles = shows_text(flags) ? std::string("&") + kWithTroubles : "";
  if (status == "running") return list_running_jobs(flags, path + troubles);
  const bool wants_causes = path.find("&attention=") != path.npos || status.ends_with("failed");
  const std::string query = wants_causes ? path.substr(path.find('&')) : "";
  if (flags.has("limit")) path += "&_end=" + flags.get("limit", kJobListOptions);
  DK_ASSIGN(Reply reply, fetch_list(flags, path + troubles));
  if (!shows_text(flags)) return reply;
  const auto running = find_running_jobs(flags);
  if (!running) print_warnings({"cannot tell which jobs are running: " + running.error().message});
  add_job_activity({running.value_or(JobNames()),
                    find_waiting_jobs(flags),
                    {},
                    wants_causes ? find_job_causes(flags, query) : JobCauses()},
                   &reply);
  return reply;
}

// The line above an output; one of which only the end is there says so.
std::string output_title(const json::object& execution) {
  std::string title = "\n--- " + text_of(execution, "id");
  if (!is_true(execution, "output_truncated")) return title + "\n";
  const std::string bytes = text_of(execution, "output_bytes");
  return title + (bytes.empty() ? " (truncated)\n"
                                : " (truncated: showing the end of " + bytes + " bytes)\n");
}

constexpr Column kExecutionColumns[] = {
    {"RUN", "group_id", text_or_dash, Column::Shown::OnRequest},
    {"ID", "id"},
    {"STARTED", "started_at", time_of},
    {"FINISHED", "finished_at", time_of},
    {"NODE", "node_name"},
    {"ATTEMPT", "attempt"},
    {"RESULT", "finished_at success status lost", execution_result},
    {"DURATION", "started_at finished_at", elapsed_text},
    {"EXIT", "exit_code", text_or_dash},
    {"CAUSE", "cause", text_or_dash, Column::Shown::IfAny}};
constexpr Table kExecutionTable{"ListedExecution", kExecutionColumns, "id"};

Result<Reply> list_executions(const Flags& flags) {
  const std::string path = job_path(flags.positional.front()) +
                           "/executions?_start=0&_end=" + flags.get("limit", kExecutionsOptions);
  DK_ASSIGN(Reply reply, fetch_list(flags, path, "finished_at"));
  if (prints_to_terminal()) reply.extra_columns = {"RUN"};
  if (!flags.is_on("output")) return reply;
  reply.is_verbatim = true;
  for (const json::value& value : reply.data.get_array()) {
    if (const json::object* execution = value.if_object())
      reply.text += output_title(*execution) + text_of(*execution, "output") + "\n";
  }
  return reply;
}

}  // namespace

std::vector<Command> job_list_commands() {
  return {{"executions", "List the recent executions of a job", "", one_job_name(),
           kExecutionsOptions, list_executions, list_of(kExecutionTable)},
          {"list", "List jobs", "", "", kJobListOptions, list_jobs, list_of(kJobTable)}};
}

}  // namespace dkron::cli
