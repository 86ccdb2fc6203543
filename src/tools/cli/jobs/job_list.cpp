// `dkron job list` and `dkron job executions`.
#include <algorithm>
#include <array>
#include <boost/json.hpp>
#include <cstdint>
#include <map>
#include <set>
#include <utility>

#include "extensions/notify/messages/text.h"
#include "lib/base/clock.h"
#include "lib/base/text/go_text.h"
#include "lib/base/text/lists.h"
#include "lib/base/try.h"
#include "lib/net/http/http.h"
#include "tools/cli/history/deadlines_command.h"
#include "tools/cli/jobs/job_files.h"
#include "tools/cli/jobs/job_support.h"
#include "tools/cli/table.h"
#include "tools/cli/time_text.h"

namespace dkron::cli {
namespace {

constexpr std::array kJobListOptions{
    kApiAddr,
    kFormat,
    kWhere,
    Option{"pool", Type::String, "", "Show only the jobs of this pool"},
    Option{"filter", Type::String, "",
           "Show only jobs whose name or display name contains this text"},
    Option{"status", Type::String, "",
           "Show only jobs that are running, disabled or enabled, or whose last result is\n"
           "success, failed, partially_failed or untriggered. Use attention for all jobs that are\n"
           "failing, pipeline_failed, auto_disabled, blocked, overdue, deadline_at_risk,\n"
           "deadline_missed, late, missed or http_error, or one of these words, or held."},
    Option{"limit", Type::Int, "", "Maximum number of jobs to show. By default, all are shown."}};
constexpr std::array kExecutionsOptions{
    kApiAddr, kFormat, kSince,
    Option{"limit", Type::Int, "20", "Maximum number of executions to show"},
    Option{"output", Type::Bool, "", "Also show the output of each execution"}};

using JobNames = std::set<std::string>;

Result<JobNames> find_running_jobs(const Flags& flags) {
  DK_ASSIGN(const auto response, client_of(flags).get_list("/v1/busy"));
  DK_ASSIGN(const auto executions, array_from(response.body));
  if (const std::string why(net::find_header(response.headers, "X-Dkron-Partial")); !why.empty())
    print_notes("warning: ", {"the status \"running\" may be out of date: " + why});
  JobNames names;
  for (const json::value& execution : executions) {
    if (execution.is_object()) names.insert(text_of(execution.get_object(), "job_name"));
  }
  return names;
}

// An older server lacks the route.
JobNames find_waiting_jobs(const Flags& flags) {
  const auto attempts =
      array_from(client_of(flags).call("GET", "/v1/waiting?_end=1000")).value_or(json::array());
  if (attempts.size() == 1'000)
    print_notes("note: ", {"only the first 1000 waiting runs are shown as waiting"});
  JobNames names;
  for (const json::value& attempt : attempts) {
    if (attempt.is_object()) names.insert(text_of(attempt.get_object(), "job_name"));
  }
  return names;
}

// Only if a job has a description. It comes last, so that scripts find the other columns.
void add_description_column(const json::array& jobs, std::vector<std::string>* head,
                            std::vector<std::vector<std::string>>* rows) {
  constexpr std::size_t kShownBytes = 60;
  std::vector<std::string> cells;
  for (const json::value& job : jobs) {
    if (!job.is_object()) continue;
    const auto lines = split_trimmed(text_of(job.get_object(), "description"), '\n');
    cells.push_back(lines.empty() ? "-" : notify::shortened(lines.front(), kShownBytes));
  }
  if (std::ranges::count(cells, "-") == std::ssize(cells)) return;
  head->emplace_back("DESCRIPTION");
  for (std::size_t i = 0; i < cells.size(); ++i) rows->at(i).push_back(std::move(cells[i]));
}

// The entries of the attention list by job. An older server lacks the route.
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

std::string job_table(const json::array& jobs, const JobNames& running,
                      const JobNames& waiting = {}, const ExpectedEnds& ends = {},
                      const JobCauses& causes = {}) {
  const Instant now = system_clock().wall();
  std::vector<std::vector<std::string>> rows;
  bool has_attention = false;
  for (const json::value& value : jobs) {
    const json::object* job = value.if_object();
    if (job == nullptr) continue;
    const std::string name = text_of(*job, "name");
    const std::string status = running.contains(name)        ? "running"
                               : waiting.contains(name)      ? "waiting"
                               : is_true(*job, "disabled")   ? "disabled"
                               : job->contains("held_since") ? "held"
                                                             : text_of(*job, "status");
    const Instant last = std::max(instant_of(*job, "last_success"), instant_of(*job, "last_error"));
    std::string attention = job_attention(*job);
    const json::object entry = causes.contains(name) ? causes.at(name) : json::object();
    if (attention.empty()) attention = text_of(entry, "code");
    if (job->contains("held_since"))
      attention += (attention.empty() ? "held by " : ", held by ") + text_of(*job, "held_by") +
                   ": " + text_of(*job, "held_reason");
    has_attention |= !attention.empty();
    rows.push_back({name, job_trigger(*job), status.empty() ? "-" : status, time_of(*job, "next"),
                    text_of(*job, "success_count"), text_of(*job, "error_count"),
                    relative_time(last, now)});
    if (!ends.empty())
      rows.back().push_back(ends.contains(name) ? readable_time(ends.at(name)) : "-");
    rows.back().push_back(attention.empty() ? "-" : attention);
    rows.back().push_back(text_or_dash(entry, "cause"));
  }
  std::vector<std::string> head{"NAME", "SCHEDULE", "STATUS", "NEXT", "OK", "FAILED", "LAST"};
  if (!ends.empty()) head.emplace_back("EXPECTED-END");
  if (has_attention) head.emplace_back("ATTENTION");
  if (has_attention && !causes.empty()) head.emplace_back("CAUSE");
  for (std::vector<std::string>& row : rows) row.resize(head.size());
  add_description_column(jobs, &head, &rows);
  return format_table(head, rows);
}

Result<std::string> status_query(const std::string& status) {
  constexpr auto kResults =
      std::to_array<std::string_view>({"success", "failed", "partially_failed", "untriggered"});
  if (std::ranges::count(kResults, status) > 0) return "&status=" + status;
  constexpr auto kReasons = std::to_array<std::string_view>(
      {"failing", "pipeline_failed", "auto_disabled", "blocked", "overdue", "deadline_at_risk",
       "deadline_missed", "late", "missed", "http_error", "held"});
  if (std::ranges::count(kReasons, status) > 0) return "&attention=" + status;
  if (status == "attention") return "&attention=any";
  if (status == "disabled") return "&disabled=true";
  if (status == "enabled") return "&disabled=false";
  return usage_error("invalid value " + go::quote(status) +
                     " for --status: use running, disabled, enabled, success, failed, "
                     "partially_failed, untriggered, attention, failing, auto_disabled, blocked, "
                     "pipeline_failed, overdue, deadline_at_risk, deadline_missed, late, missed, "
                     "http_error or held");
}

// The server cannot filter by the running state.
Result<int> list_running_jobs(const Flags& flags, const std::string& path) {
  DK_ASSIGN(const auto as_json, wants_json(flags, kJobListOptions));
  DK_ASSIGN(const auto running, find_running_jobs(flags));
  DK_ASSIGN(auto all, array_from(client_of(flags).get_list(path).map(&net::FetchResult::body)));
  const std::int64_t limit =
      flags.has("limit") ? config::read_int(flags.get("limit", kJobListOptions)) : INT64_MAX;
  json::array jobs;
  for (json::value& job : all) {
    if (job.is_object() && running.contains(text_of(job.get_object(), "name")) &&
        std::ssize(jobs) < limit)
      jobs.push_back(std::move(job));
  }
  print_line(as_json ? formatted(flags, json::serialize(jobs))
                     : job_table(jobs, running, {}, fetch_expected_ends(client_of(flags))));
  return 0;
}

Result<int> list_jobs(const Flags& flags) {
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
    if (!warning.empty()) print_notes("warning: ", {warning});
  }
  if (flags.has("filter"))
    path += "&q=" + net::encode_segment(flags.get("filter", kJobListOptions));
  if (status == "running") return list_running_jobs(flags, path);
  const bool wants_causes = path.find("&attention=") != path.npos || status.ends_with("failed");
  const std::string query = wants_causes ? path.substr(path.find('&')) : "";
  if (flags.has("limit")) path += "&_end=" + flags.get("limit", kJobListOptions);
  return print_list(flags, kJobListOptions, path, [&](const json::array& jobs) {
    const auto running = find_running_jobs(flags);
    if (!running)
      print_notes("warning: ", {"cannot tell which jobs are running: " + running.error().message});
    return job_table(jobs, running.value_or(JobNames()), find_waiting_jobs(flags), {},
                     wants_causes ? find_job_causes(flags, query) : JobCauses());
  });
}

// The line above an output; one of which only the end is there says so.
std::string output_title(const json::object& execution) {
  std::string title = "\n--- " + text_of(execution, "id");
  if (!is_true(execution, "output_truncated")) return title + "\n";
  const std::string bytes = text_of(execution, "output_bytes");
  return title + (bytes.empty() ? " (truncated)\n"
                                : " (truncated: showing the end of " + bytes + " bytes)\n");
}

std::string execution_table(const json::array& executions, bool with_output) {
  const Instant now = system_clock().wall();
  std::vector<std::vector<std::string>> rows;
  std::string outputs;
  bool has_cause = false;
  for (const json::value& value : executions) {
    const json::object* e = value.if_object();
    if (e == nullptr) continue;
    rows.push_back({text_of(*e, "id"), time_of(*e, "started_at"), time_of(*e, "finished_at"),
                    text_of(*e, "node_name"), text_of(*e, "attempt"), execution_result(*e),
                    execution_duration(*e, now),
                    e->contains("exit_code") ? text_of(*e, "exit_code") : "-",
                    text_or_dash(*e, "cause")});
    has_cause |= e->contains("cause");
    if (with_output) outputs.append(output_title(*e)).append(text_of(*e, "output")).append("\n");
  }
  std::vector<std::string> head{"ID",      "STARTED", "FINISHED", "NODE",
                                "ATTEMPT", "RESULT",  "DURATION", "EXIT"};
  if (has_cause) head.emplace_back("CAUSE");
  for (std::vector<std::string>& row : rows) row.resize(head.size());
  return format_table(head, rows) + outputs;
}

Result<int> list_executions(const Flags& flags) {
  DK_ASSIGN(const auto name, single_name(flags));
  const bool with_output = config::read_bool(flags.get("output", kExecutionsOptions));
  return print_list(
      flags, kExecutionsOptions,
      job_path(name) + "/executions?_start=0&_end=" + flags.get("limit", kExecutionsOptions),
      [with_output](const json::array& found) { return execution_table(found, with_output); },
      "finished_at");
}

}  // namespace

std::vector<Command> job_list_commands() {
  return {{"executions",
           "List the recent executions of a job",
           "",
           "NAME",
           kExecutionsOptions,
           list_executions,
           {}},
          {"list", "List jobs", "", "", kJobListOptions, list_jobs, {}}};
}

}  // namespace dkron::cli
