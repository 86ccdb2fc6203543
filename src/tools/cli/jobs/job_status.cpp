// `dkron job status` and `dkron job next`: what a job is doing, and what will run.
#include <array>
#include <boost/json.hpp>
#include <cstddef>
#include <cstdint>
#include <utility>

#include "domain/model/jobs/job_json.h"
#include "lib/base/clock.h"
#include "lib/base/text/lists.h"
#include "lib/base/text/numbers.h"
#include "lib/base/try.h"
#include "tools/cli/history/deadlines_command.h"
#include "tools/cli/history/pipeline_text.h"
#include "tools/cli/history/runs_command.h"
#include "tools/cli/jobs/job_description.h"
#include "tools/cli/jobs/job_files.h"
#include "tools/cli/jobs/job_support.h"
#include "tools/cli/output/columns.h"
#include "tools/cli/runs/unfinished_runs.h"
#include "tools/cli/time_text.h"

namespace dkron::cli {
namespace {

constexpr std::array kJobNextOptions{
    kApiAddr, Option{"count", Type::Int, "10", "Number of times to show, up to 1000"}};
constexpr std::size_t kStatusLabelColumns = 15;

void add_status_line(std::string* text, std::string label, const std::string& value) {
  if (value.empty()) return;
  label.resize(kStatusLabelColumns, ' ');
  text->append(label).append(value).append("\n");
}

std::string status_time(const json::object& object, std::string_view field, Instant now) {
  const Instant time = instant_of(object, field);
  return time.is_zero() ? "" : readable_time(time) + " (" + relative_time(time, now) + ")";
}

std::string describe_attempt(const json::object& execution, Instant now) {
  std::string text = execution_result(execution) + cause_suffix(execution);
  if (execution.contains("exit_code") && !execution.contains("cause"))
    text += " (exit code " + text_of(execution, "exit_code") + ")";
  if (execution.contains("node_name")) text += " on " + text_of(execution, "node_name");
  text += (instant_of(execution, "finished_at").is_zero() ? " for " : " after ") +
          execution_duration(execution, now) + ", execution " + text_of(execution, "id");
  if (execution.contains("retry_at"))
    text += ", retry " + relative_time(instant_of(execution, "retry_at"), now);
  return text;
}

void add_waiting_lines(std::string* text, const json::object& status, Instant now) {
  const json::array& shown = array_in(status, "waiting");
  for (const json::value& value : shown) {
    const json::object* run = value.if_object();
    if (run == nullptr) continue;
    const std::string reason = text_of(*run, "reason");
    add_status_line(text, "Waiting:",
                    "for " + readable_duration(now - instant_of(*run, "waiting_since")) +
                        (reason.empty() ? "" : " (" + reason + ")") + ", group " +
                        text_of(*run, "group_id"));
  }
  if (const std::uint64_t all = status.at("waiting_count").as_uint64(); all > shown.size())
    add_status_line(text, "Waiting:", std::to_string(all - shown.size()) + " more");
}

std::string job_status_text(const json::object& status, Instant now) {
  const json::object& job = status.at("job").as_object();
  const std::string zone = text_of(job, "timezone");
  const std::string reason = text_of(job, "disabled_reason");
  std::string text;
  add_status_line(&text, "Job:", text_of(job, "name"));
  if (job.contains("description"))
    add_status_line(&text,
                    "Description:", joined(split_trimmed(text_of(job, "description"), '\n'), " "));
  add_status_line(
      &text, "State:", text_of(status, "state") + (reason.empty() ? "" : " because " + reason));
  add_status_line(&text, "Held:", hold_summary(job));
  add_status_line(&text, "Attention:", job_attention(job));
  if (std::ranges::contains(array_in(job, "troubles"), json::value("owed")))
    add_status_line(&text, "Owed:", "see dkron owed " + text_of(job, "name"));
  if (const std::string run = text_of(job, "failed_pipeline_run"); !run.empty())
    add_status_line(&text, "See:", "dkron pipeline show " + text_of(job, "name") + " " + run);
  add_status_line(&text, "Schedule:", job_trigger(job) + (zone.empty() ? "" : " (" + zone + ")"));
  add_status_line(&text, "Pool:", text_of(job, "pool"));
  add_status_line(&text, "Priority:", text_of(job, "priority"));
  add_status_line(&text, "Placement:", text_of(job, "placement"));
  if (const std::string tags = pairs_or_dash(job, "prefer_tags"); tags != "-")
    add_status_line(&text, "Prefers:", tags);
  add_status_line(&text, "Delete after:", duration_of(job, "delete_after"));
  const bool skips_next =
      job.contains("held_since") &&
      (!job.contains("held_until") || instant_of(job, "next") < instant_of(job, "held_until"));
  add_status_line(&text, skips_next ? "Next skip:" : "Next run:", status_time(job, "next", now));
  for (const json::value& execution : status.at("running").as_array())
    add_status_line(&text, "Now:", describe_attempt(execution.as_object(), now));
  if (status.contains("expected_end"))
    add_status_line(&text, "Expected end:", status_time(status, "expected_end", now));
  for (const json::value& deadline : array_in(status, "deadlines")) {
    if (deadline.is_object())
      add_status_line(&text, "Deadline:", deadline_summary(deadline.get_object()));
  }
  add_waiting_lines(&text, status, now);
  add_status_line(&text, "Queued:", text_of(status, "+queued"));
  if (const json::object* last = status.at("last_execution").if_object())
    add_status_line(&text, "Last attempt:", describe_attempt(*last, now));
  add_status_line(&text, "Last success:", status_time(job, "last_success", now));
  add_status_line(&text, "Last failure:", status_time(job, "last_error", now));
  add_status_line(&text, "Last missed:", status_time(job, "last_missed", now));
  add_status_line(
      &text, "Executions:",
      text_of(job, "success_count") + " succeeded, " + text_of(job, "error_count") + " failed");
  if (is_true(job, "success_overdue"))
    add_status_line(&text,
                    "Warning:", "no success within " + duration_of(job, "expect_success_within"));
  if (const json::object* backfill = status.at("backfill").if_object())
    add_status_line(&text, "Backfill:", backfill_summary(*backfill));
  return text;
}

bool is_waiting_for_node(const ApiClient& client, const std::string& name) {
  const auto rows = array_from(client.call("GET", job_path(name) + "/ledger?_start=0&_end=1"));
  return rows && !rows->empty() && rows->front().is_object() &&
         text_of(rows->front().get_object(), "outcome") == "waiting";
}

// Neither a queued run nor one that pauses before a retry has an unfinished execution.
json::object with_unfinished_runs(const ApiClient& client, const std::string& name,
                                  json::object status) {
  auto waiting = fetch_runs_for_terminal(client, "waiting", name);
  if (!waiting.empty() && text_of(status, "state") == "idle") status["state"] = "waiting";
  if (!fetch_runs_for_terminal(client, "running", name).empty()) status["state"] = "running";
  std::erase_if(waiting, [](const json::object& run) { return !text_of(run, "run_id").empty(); });
  std::uint64_t count = 0;
  for (const json::object& run : waiting) count += whole_number(text_of(run, "count")).value_or(1);
  if (count > 0)
    status["+queued"] = count_text(count, "run") + ", " + text_of(waiting.back(), "cause");
  return status;
}

Result<Reply> show_job_status(const Flags& flags) {
  const std::string& name = flags.positional.front();
  const bool describes = shows_text(flags) && prints_to_terminal();
  std::string query = shows_text(flags) ? std::string("?") + kWithTroubles : "";
  if (describes) query += "&explain_nodes=true";
  const ApiClient client = client_of(flags);
  DK_ASSIGN(const auto job, object_from(client.call("GET", job_path(name) + query)));
  const auto executions = array_from(
      client.get_list(job_path(name) + "/executions?output_size_limit=0").transform(take_body));
  if (!executions) print_warnings({"executions are not shown: " + executions.error().message});
  json::array running;
  json::value last;
  for (const json::value& execution : executions.value_or(json::array())) {
    if (!execution.is_object()) continue;
    if (instant_of(execution.get_object(), "finished_at").is_zero()) {
      running.push_back(execution);
    } else if (last.is_null()) {
      last = execution;
    }
  }
  const auto backfill = object_from(client.call("GET", job_path(name) + "/backfill"));
  const auto queue = client.get_list("/v1/waiting?_start=0&_end=10&job=" + net::encode_query(name));
  const json::array waiting = array_from(queue.transform(take_body)).value_or(json::array());
  const std::uint64_t waiting_count =
      queue ? whole_number(net::find_header(queue->headers, "X-Total-Count")).value_or(0) : 0;
  const char* state = !running.empty()                    ? "running"
                      : !waiting.empty()                  ? "waiting"
                      : is_true(job, "disabled")          ? "disabled"
                      : job.contains("held_since")        ? "held"
                      : is_waiting_for_node(client, name) ? "waiting"
                                                          : "idle";
  const ExpectedEnds ends = running.empty() ? ExpectedEnds() : fetch_expected_ends(client);
  json::object status{{"state", state},
                      {"job", job},
                      {"running", std::move(running)},
                      {"waiting", waiting},
                      {"waiting_count", waiting_count},
                      {"last_execution", std::move(last)},
                      {"backfill", backfill ? json::value(*backfill) : json::value()}};
  if (ends.contains(name)) status["expected_end"] = format_rfc3339(ends.at(name));
  if (job.contains("finish_by")) {
    DK_ASSIGN(status["deadlines"], array_from(client.call("GET", job_path(name) + "/deadlines")));
  }
  // The short form also serves for a job of a later release that this one cannot parse.
  auto definition = model::parse_job(json::serialize(job));
  if (definition) {
    definition->dependent_jobs = strings_in(job, "dependent_jobs");
    definition->needed_by = strings_in(job, "needed_by");
  }
  const json::object shown = with_unfinished_runs(client, name, status);
  return Reply{.data = status,
               .text = describes && definition ? describe_job(client, *definition, shown)
                                               : job_status_text(shown, system_clock().wall())};
}

// Objects with the fields job and time.
Result<json::array> find_next_times(const Flags& flags, const std::string& count) {
  const bool is_for_all = flags.positional.empty();
  DK_ASSIGN(const auto found,
            array_from(client_of(flags).call(
                "GET", is_for_all ? "/v1/jobs?_sort=due&_order=ASC&_start=0&_end=" + count
                                  : job_path(flags.positional.front()) + "/next?count=" + count)));
  json::array times;
  for (const json::value& value : found) {
    if (!is_for_all) {
      times.push_back(json::object{{"job", flags.positional.front()}, {"time", value}});
    } else if (const json::object* job = value.if_object();
               job != nullptr && !instant_of(*job, "next").is_zero()) {
      times.push_back(
          json::object{{"job", text_of(*job, "name")}, {"time", text_of(*job, "next")}});
    }
  }
  return times;
}

std::string zoned_time_cell(const json::object& entry, std::string_view field) {
  return zoned_time(text_of(entry, field));
}

std::string time_left_cell(const json::object& entry, std::string_view field) {
  return relative_time(instant_of(entry, field), system_clock().wall());
}

constexpr Column kNextJobColumns[] = {
    {"JOB", "job"}, {"TIME", "time", time_of}, {"WHEN", "time", time_left_cell}};
constexpr Table kNextJobTable{kOwnRows, kNextJobColumns, "job"};
// The server gives the times of one job in its own time zone.
constexpr Column kNextTimeColumns[] = {
    {"JOB", "job"}, {"TIME", "time", zoned_time_cell}, {"WHEN", "time", time_left_cell}};
constexpr Table kNextTimeTable{kOwnRows, kNextTimeColumns, "time"};

Result<Reply> show_next_times(const Flags& flags) {
  const std::int64_t count = config::read_int(flags.get("count", kJobNextOptions));
  if (count < 1 || count > 1'000) return usage_error("--count must be between 1 and 1000");
  DK_ASSIGN(const auto times, find_next_times(flags, std::to_string(count)));
  return Reply{.data = times,
               .text = times.empty() ? "No runs are scheduled." : "",
               .table = flags.positional.empty() ? &kNextJobTable : &kNextTimeTable,
               .omits_table = times.empty()};
}

}  // namespace

std::vector<Command> job_status_commands() {
  return {
      {"status", "Describe a job, and show what it is doing",
       "On a terminal, shows what the job runs, when and where, what is owed and why, its last\n"
       "runs, and whom it notifies. Otherwise it shows a short summary.",
       one_job_name(), kPlainOptions, show_job_status, summary_with(kRunsOfJobTable)},
      {"next", "Show the next scheduled times",
       "Shows the next scheduled times of a job. Without NAME, shows the jobs that run next.",
       "[NAME]", kJobNextOptions, show_next_times, list_of(kNextJobTable, kNextTimeTable)}};
}

}  // namespace dkron::cli
