// `dkron runs`: the runs and scheduled times of all jobs.
#include "tools/cli/history/runs_command.h"

#include <array>
#include <boost/json.hpp>
#include <set>
#include <utility>

#include "lib/base/try.h"
#include "lib/codec/json_fields.h"
#include "lib/net/http/http.h"
#include "tools/cli/cluster/attention_text.h"
#include "tools/cli/commands.h"
#include "tools/cli/jobs/job_support.h"
#include "tools/cli/output/columns.h"
#include "tools/cli/time_text.h"

namespace dkron::cli {
namespace {

constexpr std::array kRunsOptions{
    kApiAddr,
    kWhere,
    Option{"since", Type::String, "", "Start of the range: a time, a date, yesterday or 2h"},
    Option{"until", Type::String, "",
           "End of the range, in the same forms. A day means its start."},
    Option{"outcome", Type::String, "",
           "Outcomes, separated by commas: waiting, running, success, failed,\n"
           "partially_failed, cancelled, skipped, blocked, missed or unknown"},
    Option{"owner", Type::String, "", "Show only the jobs of this owner"},
    Option{"pool", Type::String, "", "Show only the jobs of this pool"},
    Option{"node", Type::String, "", "Show only runs on this node"},
    Option{"run", Type::String, "", "Show only this run: its number, or $DKRON_RUN_ID"},
    Option{"limit", Type::Int, "50", "Maximum number of rows, up to 100000"}};

Result<std::string> runs_query(const Flags& flags) {
  DK_ASSIGN(std::string query, where_query(flags));
  const auto add = [&query](const std::string& name, const std::string& value) {
    query += "&" + name + "=" + net::encode_query(value);
  };
  for (const std::string& job : flags.positional) add("job", job);
  for (const char* name : {"outcome", "owner", "pool", "node", "run"}) {
    if (flags.has(name)) add(name, flags.get(name, kRunsOptions));
  }
  for (const char* name : {"since", "until"}) {
    if (!flags.has(name)) continue;
    DK_ASSIGN(const Instant time, read_time_argument(flags.get(name, kRunsOptions)));
    add(name, format_rfc3339(time));
  }
  return query;
}

std::string run_note(const json::object& run) {
  std::string note = text_of(run, "reason");
  if (run.contains("blocked_by"))
    note = (note == "blocked" ? "by " : note + ": ") + text_of(run, "blocked_by");
  const bool is_waiting = text_of(run, "outcome") == "waiting";
  std::string cause = with_shown_times(text_of(run, "cause"));
  if (is_waiting && !cause.empty()) {
    note = std::exchange(cause, "");
  } else if (const json::object* outage = codec::find_object(&run, "outage")) {
    constexpr Duration kMargin = seconds(5);
    const bool is_covered = instant_of(run, "time") >= instant_of(*outage, "since") - kMargin &&
                            instant_of(run, "until") <= instant_of(*outage, "until") + kMargin;
    note = !text_of(run, "run_id").empty() ? "late after an outage"
           : is_covered                    ? "outage"
                                           : note + ", partly in an outage";
  }
  if (text_of(run, "kind") == "superseded" || is_true(run, "may_have_run")) cause.clear();
  if (text_of(run, "kind") == "superseded") note = "lost, and launched again";
  if (run.contains("marked_by")) note = "marked as done by " + text_of(run, "marked_by");
  if (is_true(run, "may_have_run")) note = "lost; it may have run";
  if (note.empty() && text_of(run, "kind") != "scheduled") note = text_of(run, "kind");
  if (note == "backfill") note += " of " + time_of(run, "scheduled_at");
  if (text_of(run, "count") != "1")
    note += ", " + text_of(run, "count") + (is_true(run, "count_is_minimum") ? "+" : "") +
            (is_waiting ? " times" : " times until " + time_of(run, "until"));
  if (const std::string attempts = text_of(run, "attempts"); attempts != "0" && attempts != "1")
    note += (note.empty() ? "attempt " : ", attempt ") + attempts;
  if (cause.starts_with(note)) note.clear();
  if (!cause.empty()) note += (note.empty() ? "" : ", ") + cause;
  return note.empty() ? "-" : note;
}

std::string run_duration_cell(const json::object& run) {
  return array_in(run, "nodes").empty() ? "-" : elapsed_text(run);
}

std::string run_nodes_cell(const json::object& run, std::string_view field) {
  const json::array& nodes = array_in(run, field);
  if (nodes.size() == 1 && nodes[0].is_string()) return std::string(nodes[0].get_string());
  return nodes.empty() ? "-" : count_text(nodes.size(), "node");
}

constexpr Column kRunColumns[] = {
    {"TIME", "time", time_of},
    {"JOB", "job"},
    {"OUTCOME", "outcome"},
    {"DURATION", "nodes started_at finished_at", run_duration_cell},
    {"NODE", "nodes", run_nodes_cell},
    {"RUN", "run_id", text_or_dash},
    {"NOTE",
     "reason blocked_by outcome cause outage/since outage/until time until run_id kind "
     "may_have_run marked_by scheduled_at count count_is_minimum attempts",
     run_note}};
constexpr Table kRunTable{"RunSummary", kRunColumns, "run_id"};
constexpr Column kRunsOfJobColumns[] = {kRunColumns[5], kRunColumns[0], kRunColumns[2],
                                        kRunColumns[3], kRunColumns[4], kRunColumns[6]};

Result<Reply> list_all_runs(const Flags& flags) {
  DK_ASSIGN(const auto query, runs_query(flags));
  const std::int64_t limit = config::read_int(flags.get("limit", kRunsOptions));
  if (limit < 1 || limit > 100'000) return usage_error("--limit must be between 1 and 100000");
  const ApiClient client = client_of(flags);
  json::array runs;
  json::object page;
  bool is_paused = false;
  do {
    const auto length = std::min<std::int64_t>(limit - std::ssize(runs), 1'000);
    DK_ASSIGN(page, object_from(client.call(
                        "GET", "/v1/runs?limit=" + std::to_string(length) + query +
                                   "&cursor=" + net::encode_query(text_of(page, "next_cursor")))));
    for (const json::value& run : array_in(page, "runs")) runs.push_back(run);
    for (const json::value& pause : array_in(page, "interruptions"))
      is_paused |= pause.is_object() && text_of(pause.get_object(), "until").empty();
  } while (!text_of(page, "next_cursor").empty() && std::ssize(runs) < limit);
  std::set<std::string> outages;
  for (const json::value& run : runs) {
    if (const json::object* outage = codec::find_object(run.if_object(), "outage"))
      outages.insert("outage from " + outage_text(*outage));
  }
  std::vector<std::string> notes(outages.rbegin(), outages.rend());
  if (!text_of(page, "next_cursor").empty())
    notes.emplace_back("there are earlier runs; raise --limit, or narrow the filter");
  if (!text_of(page, "complete_since").empty())
    notes.push_back("runs before " + time_of(page, "complete_since") +
                    " may be missing; select at most 1000 jobs to see them");
  if (is_paused)
    notes.emplace_back(
        "the scheduler is paused; the times that are due get their outcome when it resumes");
  for (std::string& note : notes) note.insert(0, "note: ");
  return Reply{.data = std::move(runs), .notes = std::move(notes)};
}

}  // namespace

const Table kRunsOfJobTable{"RunSummary", kRunsOfJobColumns, "run_id"};

Command runs_command() {
  Command command{"runs",
                  "List the runs and missed times of all jobs",
                  "Lists runs, and scheduled times that did not run, newest first. Dates are in "
                  "this\nmachine's time zone.",
                  "[JOB...]",
                  kRunsOptions,
                  list_all_runs,
                  list_of(kRunTable)};
  command.is_ours = true;
  return command;
}

}  // namespace dkron::cli
