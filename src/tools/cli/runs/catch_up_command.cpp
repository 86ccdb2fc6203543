// `dkron catch-up`: lists what all jobs have missed, and starts a backfill of each chosen job.
#include <algorithm>
#include <array>
#include <boost/json.hpp>
#include <cstdint>
#include <cstdio>
#include <utility>

#include "lib/base/error_detail.h"
#include "lib/base/text/lists.h"
#include "lib/base/text/numbers.h"
#include "lib/base/try.h"
#include "tools/cli/cluster/attention_text.h"
#include "tools/cli/commands.h"
#include "tools/cli/history/pipeline_text.h"
#include "tools/cli/jobs/job_files.h"
#include "tools/cli/jobs/job_support.h"
#include "tools/cli/output/columns.h"
#include "tools/cli/time_text.h"

namespace dkron::cli {
namespace {

constexpr std::array kCatchUpOptions{
    kApiAddr,
    kWhere,
    Option{"all", Type::Bool, "", "Catch up all jobs"},
    Option{"since", Type::String, "",
           "Start of the range, such as yesterday or 3d. By default, 24 hours before its end."},
    Option{"until", Type::String, "", "End of the range. By default, now."},
    Option{"latest", Type::Bool, "", "Run only the latest missed time of each job"},
    Option{"include-dependents", Type::Bool, "", "Also run the jobs that depend on each job"},
    Option{"job-only", Type::Bool, "", "Do not run the jobs that depend on each job"},
    Option{"include-may-have-run", Type::Bool, "",
           "Also run the times whose run or record was lost, which may then run twice"},
    Option{"dismiss", Type::Bool, "", "Run nothing, and dismiss the times that may have run"},
    Option{"dry-run", Type::Bool, "", "Show the preview, and run nothing"},
    Option{"yes", Type::Bool, "", "Do not ask for confirmation"}};

std::uint64_t missed_number(const json::object& job, std::string_view field) {
  return whole_number(text_of(job, field)).value_or(0);
}

bool has_chosen_scope(const Flags& flags) {
  return flags.is_on("include-dependents") || flags.is_on("job-only");
}

// It comes before the first backfill, so that the same command can be repeated with the choice.
Result<void> check_catch_up_scope(const Flags& flags, const json::array& jobs) {
  for (const json::value& value : jobs) {
    const json::object& job = value.get_object();
    if (has_chosen_scope(flags) || !is_true(job, "has_dependents") ||
        missed_number(job, "to_run") == 0)
      continue;
    return invalid("job " + text_of(job, "job") +
                   " has dependent jobs, so nothing was started. Add --include-dependents to run "
                   "them for each time too, or --job-only to leave them out");
  }
  return {};
}

std::uint64_t times_to_catch_up(const Flags& flags, const json::object& job) {
  if (!text_of(job, "obstacle").empty() || flags.is_on("dismiss")) return 0;
  std::uint64_t times = missed_number(job, "count");
  if (flags.is_on("include-may-have-run")) times += missed_number(job, "may_have_run");
  return flags.is_on("latest") && times > 0 ? 1 : times;
}

// All pages as one. Each job gets the field `to_run`.
Result<json::object> fetch_missed(const Flags& flags, const ApiClient& client) {
  DK_ASSIGN(std::string query, where_query(flags));
  for (const std::string& name : flags.positional) {
    DK_TRY(client.call("GET", job_path(name)));
    query += "&id=" + net::encode_query(name);
  }
  for (const std::string bound : {"since", "until"}) {
    if (!flags.has(bound)) continue;
    DK_ASSIGN(const Instant time, read_time_argument(flags.get(bound, kCatchUpOptions)));
    query += "&" + bound + "=" + format_rfc3339(time);
  }
  json::array jobs, unfinished;
  for (std::string cursor;;) {
    DK_ASSIGN(auto page, object_from(client.call("GET", "/v1/missed?consistent=true&cursor=" +
                                                            net::encode_query(cursor) + query)));
    for (json::value job : array_in(page, "jobs")) {
      if (!job.is_object()) continue;
      job.get_object()["to_run"] = times_to_catch_up(flags, job.get_object());
      jobs.push_back(std::move(job));
    }
    for (const json::value& root : array_in(page, "unfinished_pipelines"))
      unfinished.push_back(root);
    if (!page["next_cursor"].is_string()) {
      page["unfinished_pipelines"] = std::move(unfinished);
      page["jobs"] = std::move(jobs);
      return page;
    }
    cursor = text_of(page, "next_cursor");
  }
}

std::uint64_t unknown_times(const json::object& job) {
  return std::max(missed_number(job, "may_have_run"), missed_number(job, "undecided"));
}

std::string unknown_times_cell(const json::object& job) {
  return std::to_string(unknown_times(job));
}

std::string missed_reasons_cell(const json::object& job) {
  std::vector<std::string> reasons = strings_in(job, "reasons");
  if (is_true(job, "in_outage")) reasons.insert(reasons.begin(), "outage");
  const std::string obstacle = with_shown_times(text_of(job, "obstacle"));
  return joined(reasons) + (obstacle.empty() ? "" : " (left out: " + obstacle + ")");
}

constexpr Column kMissedColumns[] = {{"JOB", "job"},
                                     {"MISSED", "count"},
                                     {"UNKNOWN", "may_have_run undecided", unknown_times_cell},
                                     {"PENDING", "pending"},
                                     {"TO-RUN", "+to_run"},
                                     {"FIRST", "first", time_of},
                                     {"LAST", "last", time_of},
                                     {"REASON", "in_outage reasons obstacle", missed_reasons_cell}};
constexpr Table kMissedTable{"MissedPage", kMissedColumns, "job", "jobs"};

std::string catch_up_preview(const Flags& flags, const json::object& missed) {
  json::array rows = array_in(missed, "jobs");
  bool has_uncertain = false, has_dependents = false, has_unconfirmed = false;
  for (json::value& value : rows) {
    json::object& job = value.get_object();
    job["+to_run"] = missed_number(job, "to_run");
    if (flags.is_on("dismiss")) job.erase("obstacle");
    has_uncertain |= unknown_times(job) > 0;
    has_unconfirmed |= missed_number(job, "unconfirmed") > 0 && missed_number(job, "to_run") > 0;
    has_dependents |= is_true(job, "has_dependents");
  }
  const std::string range = "from " + time_of(missed, "since") + " to " + time_of(missed, "until");
  if (rows.empty()) return "Nothing to catch up " + range + ".";
  std::string text = "Missed " + range + ":\n" + table_text(kMissedTable, rows);
  for (const json::value& outage : array_in(missed, "outages")) {
    const auto is_affected = [&outage](const json::value& job) {
      return is_true(job.get_object(), "in_outage") &&
             instant_of(job.get_object(), "first") <= instant_of(outage.get_object(), "until");
    };
    if (outage.is_object() && std::ranges::any_of(array_in(missed, "jobs"), is_affected))
      text += "Outage from " + outage_text(outage.get_object()) + ".\n";
  }
  if (flags.is_on("dismiss")) return text;
  if (has_unconfirmed)
    text +=
        "The old servers may have run MISSED times from before the recovery or restore, and a\n"
        "catch-up would repeat them. `dkron owed finish` leaves such times out.\n";
  if (has_uncertain && !flags.is_on("include-may-have-run"))
    text +=
        "UNKNOWN times may have run. To run them anyway, add --include-may-have-run.\n"
        "If they need no run, use --dismiss.\n";
  if (has_dependents && !has_chosen_scope(flags))
    text += "A job with dependent jobs needs --include-dependents or --job-only.\n";
  if (is_true(missed, "paused"))
    text +=
        "The scheduler is paused, so nothing starts. To choose among the PENDING times, run\n"
        "`dkron scheduler resume --missed=skip`, and then this command again.\n";
  return text;
}

void print_unfinished_pipelines(const json::array& roots) {
  constexpr std::size_t kRunsLimit = 5;  // For each root.
  if (roots.empty()) return;
  print_line("These pipeline runs began but did not succeed. A catch-up does not repeat them:");
  for (const json::value& root : roots) {
    if (!root.is_object()) continue;
    const std::string job = text_of(root.get_object(), "job");
    const std::vector<std::string> runs = strings_in(root.get_object(), "runs");
    for (std::size_t i = 0; i < std::min(runs.size(), kRunsLimit); ++i)
      print_line("  dkron pipeline resume " + job + " " + runs[i]);
    if (runs.size() > kRunsLimit)
      print_line("  and " + std::to_string(runs.size() - kRunsLimit) +
                 " more; see `dkron pipeline list " + job + " --limit 100`");
  }
  print_line(
      "A resume uses the values of its own time, so it can overwrite the work of a later run.\n"
      "`dkron owed finish JOB` resumes only those that are still owed.");
}

void mention_owed_work(const ApiClient& client) {
  const auto owed = object_from(client.call("GET", "/v1/owed?limit=1"));
  if (!owed || array_in(*owed, "entries").empty()) return;
  print_notes("note: ", {"`dkron owed` lists all undone work, also failed and older times, and "
                         "`dkron owed finish` runs it with its steps"});
}

Result<json::object> start_catch_up(const Flags& flags, const ApiClient& client,
                                    const json::object& job) {
  const bool includes_uncertain = flags.is_on("include-may-have-run");
  const std::string last = text_of(job, includes_uncertain ? "last" : "last_missed");
  json::object request{{"from", flags.is_on("latest") ? last : text_of(job, "first")},
                       {"to", last},
                       {"missed_only", true},
                       {"include_may_have_run", includes_uncertain}};
  if (has_chosen_scope(flags)) request["include_dependents"] = flags.is_on("include-dependents");
  return object_from(
      client.call("POST", job_path(text_of(job, "job")) + "/backfill", json::serialize(request)));
}

// Adds `backfill` or `error` to each job that it tries, and returns the exit status.
int start_catch_ups(const Flags& flags, const ApiClient& client, bool is_quiet, json::array* jobs) {
  int status = 0;
  for (json::value& value : *jobs) {
    json::object& job = value.get_object();
    if (missed_number(job, "to_run") == 0) continue;
    const std::string label = "job " + text_of(job, "job") + ": ";
    if (const auto backfill = start_catch_up(flags, client, job)) {
      job["backfill"] = *backfill;
      if (!is_quiet) print_line(label + "backfill " + backfill_summary(*backfill));
    } else {
      job["error"] = backfill.error().message;
      print_notes("error: ", {label + backfill.error().message});
      status = 1;
    }
  }
  return status;
}

// The user has asked for these times, and nothing but a limit keeps them from running.
int report_jobs_over_limit(const json::array& jobs) {
  int status = 0;
  for (const json::value& value : jobs) {
    const json::object& job = value.get_object();
    if (read_error_detail(text_of(job, "obstacle_detail")) != ErrorDetail::TooManyTimes) continue;
    print_notes("error: ", {"job " + text_of(job, "job") +
                            " was not caught up: " + text_of(job, "obstacle") + ", with --until"});
    status = 1;
  }
  return status;
}

// Adds `dismissed` or `error` to each job that has times which may have run.
Result<int> dismiss_missed(const Flags& flags, const ApiClient& client, bool is_quiet,
                           json::object* missed) {
  const std::string range = json::serialize(
      json::object{{"from", text_of(*missed, "since")}, {"to", text_of(*missed, "until")}});
  json::array& jobs = missed->at("jobs").get_array();
  std::uint64_t times = 0;
  for (const json::value& job : jobs) {
    times += missed_number(job.get_object(), "undecided");
  }
  if (times == 0 && !is_quiet) print_line("Nothing to dismiss. For earlier times, add --since.");
  if (times > 0 && !flags.is_on("yes"))
    DK_TRY(confirm_bulk("dismiss " + count_text(times, "time") + " that may have run"));
  int status = 0;
  for (json::value& value : jobs) {
    json::object& job = value.get_object();
    if (missed_number(job, "undecided") == 0) continue;
    const std::string name = text_of(job, "job");
    if (const auto done = object_from(client.call("POST", job_path(name) + "/dismiss", range))) {
      const std::uint64_t count = missed_number(*done, "dismissed");
      job["dismissed"] = count;
      if (!is_quiet) print_line("job " + name + ": dismissed " + count_text(count, "time"));
    } else {
      job["error"] = done.error().message;
      print_notes("error: ", {"job " + name + ": " + done.error().message});
      status = 1;
    }
  }
  return status;
}

Result<Reply> catch_up_jobs(const Flags& flags) {
  const bool has_choice = !flags.positional.empty() || flags.has("where") || flags.is_on("all");
  if (flags.is_on("all") && !flags.positional.empty())
    return usage_error("--all cannot be used with a job name");
  if (flags.is_on("dismiss") && !has_choice)
    return usage_error("--dismiss needs job names, --where or --all");
  if (flags.is_on("yes") && !has_choice)
    return usage_error("--yes needs job names, --where or --all");
  const bool as_json = !shows_text(flags);
  const ApiClient client = client_of(flags);
  DK_ASSIGN(auto missed, fetch_missed(flags, client));
  json::array& jobs = missed["jobs"].get_array();
  std::uint64_t times = 0;
  for (const json::value& job : jobs) times += missed_number(job.get_object(), "to_run");
  if (!as_json) print_line(catch_up_preview(flags, missed));
  if (!as_json && !has_choice && times > 0)
    print_line("To catch up, add job names, --where or --all.");
  if (!as_json) print_unfinished_pipelines(array_in(missed, "unfinished_pipelines"));
  if (!as_json) mention_owed_work(client);
  std::fflush(stdout);
  int status = 0;
  if (has_choice && times > 0 && !flags.is_on("dry-run")) {
    DK_TRY(check_catch_up_scope(flags, jobs));
    if (!flags.is_on("yes")) DK_TRY(confirm_bulk("run " + count_text(times, "missed time")));
    status = start_catch_ups(flags, client, as_json, &jobs);
  }
  if (flags.is_on("dismiss") && !flags.is_on("dry-run")) {
    DK_ASSIGN(status, dismiss_missed(flags, client, as_json, &missed));
  } else if (has_choice && !flags.is_on("dry-run")) {
    status |= report_jobs_over_limit(jobs);
  }
  // The preview had to come before the question.
  return Reply{.data = std::move(missed), .status = status, .omits_table = true};
}

}  // namespace

Command catch_up_command() {
  return {.name = "catch-up",
          .summary = "Show and run the times that jobs have missed",
          .description =
              "Lists the scheduled times that jobs have missed, for example in an outage, a pause\n"
              "or a hold. With job names, --where or --all, it then asks for confirmation and\n"
              "starts a backfill of each job. `dkron job backfill NAME` shows its progress.",
          .operands = Operands("[NAME...]").refusing_empty(kEmptyJobName),
          .options = kCatchUpOptions,
          .run = catch_up_jobs,
          .output = list_of(kMissedTable),
          .is_ours = true,
          .rules = {{"all", FlagRule::Kind::Excludes, "where"},
                    {"job-only", FlagRule::Kind::Excludes, "include-dependents"},
                    {"dismiss", FlagRule::Kind::Excludes, "job-only"},
                    {"dismiss", FlagRule::Kind::Excludes, "latest"},
                    {"dismiss", FlagRule::Kind::Excludes, "include-dependents"},
                    {"dismiss", FlagRule::Kind::Excludes, "include-may-have-run"}}};
}

}  // namespace dkron::cli
