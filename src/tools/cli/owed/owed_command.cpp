// `dkron owed`: lists the scheduled times that are undone, and finishes, marks or dismisses them.
#include <unistd.h>

#include <algorithm>
#include <array>
#include <boost/json.hpp>
#include <cstdio>
#include <set>
#include <utility>

#include "lib/base/clock.h"
#include "lib/base/text/lists.h"
#include "lib/base/try.h"
#include "lib/codec/json_fields.h"
#include "tools/cli/commands.h"
#include "tools/cli/jobs/job_files.h"
#include "tools/cli/jobs/job_support.h"
#include "tools/cli/output/changes.h"
#include "tools/cli/output/columns.h"
#include "tools/cli/time_text.h"

namespace dkron::cli {
namespace {

constexpr Duration kOwedPollInterval = milliseconds(300);
constexpr Duration kOwedSilenceLimit = seconds(5);
constexpr Duration kOwedOutageLimit = minutes(2);

constexpr Option kOwedSince{
    "since", Type::String, "",
    "Only scheduled times from this one on, such as 2h or a date. It is in the\n"
    "job's time zone if you name one job, and otherwise in this machine's"};
constexpr Option kOwedUntil{"until", Type::String, "",
                            "Only scheduled times up to this one. A date includes its whole day"};
constexpr Option kOwedCause{"cause", Type::String, "",
                            "Only times with this cause: failed, canceled, missed or may_have_run"};
constexpr Option kOwedAll{"all", Type::Bool, "", "Select all jobs"};
constexpr Option kOwedDryRun{"dry-run", Type::Bool, "", "Show the plan, and change nothing"};
constexpr Option kOwedYes{"yes", Type::Bool, "", "Do not ask for confirmation"};
constexpr std::array kOwedListOptions{
    kApiAddr, kOwedSince, kOwedUntil, kOwedCause,
    Option{"closed", Type::Bool, "", "List the marks and dismissals of JOB instead"}};
constexpr std::array kOwedFinishOptions{
    kApiAddr,
    kOwedAll,
    kOwedSince,
    kOwedUntil,
    kOwedCause,
    kOwedDryRun,
    kOwedYes,
    Option{"include-may-have-run", Type::Bool, "",
           "Also run work that may have run, or that would be repeated on some nodes"},
    Option{"wait", Type::Bool, "",
           "Wait for the runs, and exit with status 1 if a time stays owed or is dismissed"}};
constexpr std::array kOwedCancelOptions{kApiAddr,   kOwedAll,   kOwedSince,
                                        kOwedUntil, kOwedCause, kOwedDryRun};
constexpr std::array kOwedDismissOptions{
    kApiAddr,
    kOwedAll,
    kOwedSince,
    kOwedUntil,
    kOwedCause,
    kOwedDryRun,
    kOwedYes,
    Option{"reason", Type::String, "", "Why the work is not needed, in at most 500 bytes"}};
constexpr std::array kOwedMarkOptions{
    kApiAddr,
    kOwedSince,
    kOwedUntil,
    kOwedCause,
    kOwedDryRun,
    kOwedYes,
    Option{"all-steps", Type::Bool, "",
           "Mark all that is left of each time's pipeline, and start nothing"},
    Option{"reason", Type::String, "", "How the work was done, in at most 500 bytes. Required."},
    Option{"include-may-have-run", Type::Bool, "",
           "Start the steps below it even if they may have run"},
    Option{"value", Type::String, "",
           "Value for the steps below it, as NAME=VALUE. Can be repeated."}};

std::string owed_until_cell(const json::object& entry) {
  return text_of(entry, "first") == text_of(entry, "last") ? "-" : time_of(entry, "last");
}

std::string owed_count_cell(const json::object& entry) {
  return text_of(entry, "count") + (is_true(entry, "count_is_minimum") ? "+" : "");
}

std::string owed_sentence_cell(const json::object& entry, std::string_view field) {
  return with_shown_times(text_or_dash(entry, field));
}

std::string owed_plan_cell(const json::object& entry) {
  return owed_sentence_cell(entry, entry.contains("plan_text") ? "plan_text" : "cause");
}

constexpr Column kOwedColumns[] = {{"JOB", "job"},
                                   {"TIME", "first", time_of},
                                   {"UNTIL", "first last", owed_until_cell},
                                   {"TIMES", "count count_is_minimum", owed_count_cell},
                                   {"STATE", "state"},
                                   {"CAUSE", "cause", owed_sentence_cell}};
constexpr Table kOwedTable{"OwedEntry", kOwedColumns, "job"};
constexpr Column kOwedPlanColumns[] = {kOwedColumns[0],
                                       kOwedColumns[1],
                                       kOwedColumns[2],
                                       kOwedColumns[3],
                                       {"DETAIL", "plan_text cause", owed_plan_cell}};
constexpr Table kOwedPlanTable{"OwedEntry", kOwedPlanColumns, "job"};
constexpr Column kOwedClosureColumns[] = {kOwedColumns[0],      kOwedColumns[1],
                                          kOwedColumns[2],      {"TIMES", "count"},
                                          {"ACTION", "action"}, {"AT", "at", time_of},
                                          {"BY", "by"},         {"REASON", "reason", text_or_dash}};
constexpr Table kOwedClosureTable{"OwedClosure", kOwedClosureColumns, "job"};

std::uint64_t owed_number(const json::object& object, std::string_view field) {
  return codec::find_count(object, field).value_or(0);
}

// A date is a whole day in the time zone of the only named job, or else in the local one. Lists
// show times to the second, so such a time stands for that second.
Result<TimeSpan> read_owed_span(const ApiClient& client, const std::vector<std::string>& jobs,
                                const std::string& text) {
  TimeSpan span;
  if (jobs.size() == 1) {
    DK_ASSIGN(span, read_job_time(client, jobs.front(), text));
  } else {
    DK_ASSIGN(span.first, read_time_argument(text));
    const auto last_minute = read_time_argument(text + " 23:59");
    span.last = last_minute ? *last_minute + seconds(59) : span.first;
  }
  if (span.last.nanos() == 0) span.last = span.last + seconds(1) - nanoseconds(1);
  return span;
}

// The fields `jobs`, `since`, `until` and `code` of a request.
Result<json::object> read_owed_flags(const Flags& flags, const ApiClient& client) {
  json::object selection;
  selection["jobs"] = json::array(flags.positional.begin(), flags.positional.end());
  for (const std::string name : {"since", "until"}) {
    if (!flags.has(name)) continue;
    DK_ASSIGN(const auto span, read_owed_span(client, flags.positional, flags.get(name, {})));
    selection[name] = format_rfc3339(name == "since" ? span.first : span.last);
  }
  if (flags.has("cause")) selection["code"] = flags.get("cause", {});
  return selection;
}

std::string owed_list_path(const json::object& selection) {
  std::string path = "/v1/owed?limit=1000";
  for (const json::value& job : array_in(selection, "jobs"))
    path += "&job=" + net::encode_query(std::string(job.as_string()));
  for (const std::string name : {"since", "until", "code"})
    path.append("&" + name).append("=" + net::encode_query(text_of(selection, name)));
  return path;
}

// Work that the caller may not see is an error only for a named job.
Result<json::array> fetch_owed(const ApiClient& client, const std::string& path,
                               bool* has_hidden_root = nullptr) {
  json::array entries;
  for (std::string after;;) {
    DK_ASSIGN(const auto page, object_from(client.call("GET", path + after)));
    if (is_true(page, "has_hidden_root") && has_hidden_root != nullptr) *has_hidden_root = true;
    if (is_true(page, "has_hidden_root") && path.find("&job=") != path.npos)
      return invalid("owed work belongs to the root of a pipeline, which you may not read");
    for (const json::value& entry : array_in(page, "entries")) {
      if (entry.is_object()) entries.push_back(entry);
    }
    if (!page.contains("next")) return entries;
    after = "&after=" + net::encode_query(text_of(page, "next"));
  }
}

Result<Reply> list_owed_work(const Flags& flags) {
  const ApiClient client = client_of(flags);
  DK_ASSIGN(const auto selection, read_owed_flags(flags, client));
  if (flags.is_on("closed")) {
    if (flags.positional.empty()) return usage_error("--closed needs a job name");
    DK_ASSIGN(const auto page, object_from(client.call("GET", owed_list_path(selection))));
    return Reply{.data = array_in(page, "closed"), .table = &kOwedClosureTable};
  }
  bool has_hidden_root = false;
  DK_ASSIGN(auto entries, fetch_owed(client, owed_list_path(selection), &has_hidden_root));
  // A server without a leader cannot know what has come due.
  if (entries.empty()) {
    DK_ASSIGN(entries, fetch_owed(client, owed_list_path(selection) + "&consistent=true"));
  }
  const bool is_empty = entries.empty();
  Reply reply{.data = std::move(entries),
              .text = is_empty && !has_hidden_root ? "Nothing is owed." : "",
              .omits_table = is_empty};
  if (has_hidden_root)
    reply.notes.emplace_back(
        "Work is owed at steps of yours whose root you may not read. Ask its owner, or find the "
        "runs with `dkron pipeline list STEP`, and resume them.");
  return reply;
}

// Whether an error in reading the list was only that of a failover or a restart.
bool may_pass(const ApiClient& client, const json::object& selection) {
  const auto response = client.ask("GET", owed_list_path(selection));
  return is_server_away(response) || (response && ApiClient::is_success(*response));
}

// The success of an ephemeral job deletes it, so a wait must not name it. The plan still selects
// the entries to wait for.
json::object selection_to_await(const ApiClient& client, json::object selection) {
  const auto is_ephemeral = [&client](const json::value& name) {
    const auto job = object_from(client.call("GET", job_path(std::string(name.as_string()))));
    return job && is_true(*job, "ephemeral");
  };
  if (std::ranges::any_of(array_in(selection, "jobs"), is_ephemeral)) selection.erase("jobs");
  return selection;
}

bool overlaps_plan(const json::object& entry, const json::object& plan) {
  return std::ranges::any_of(array_in(plan, "entries"), [&entry](const json::value& other) {
    const json::object* one = other.if_object();
    return one != nullptr && text_of(*one, "job") == text_of(entry, "job") &&
           instant_of(*one, "first") <= instant_of(entry, "last") &&
           instant_of(entry, "first") <= instant_of(*one, "last");
  });
}

// The dismissals that may have closed times of the plan. A deleted job has none.
json::array fetch_dismissals(const ApiClient& client, const json::object& plan) {
  std::set<std::string> jobs;
  for (const json::value& entry : array_in(plan, "entries")) {
    if (entry.is_object()) jobs.insert(text_of(entry.get_object(), "job"));
  }
  json::array dismissals;
  for (const std::string& job : jobs) {
    const auto page =
        object_from(client.call("GET", "/v1/owed?limit=1&job=" + net::encode_query(job)));
    if (!page) continue;
    for (const json::value& value : array_in(*page, "closed")) {
      const json::object* one = value.if_object();
      if (one != nullptr && text_of(*one, "action") == "dismissed" && overlaps_plan(*one, plan) &&
          instant_of(*one, "at") > instant_of(plan, "planned_at"))
        dismissals.push_back(value);
    }
  }
  return dismissals;
}

// Returns the exit status.
int report_end_of_wait(const json::array& still_owed, const json::array& dismissals) {
  if (!dismissals.empty())
    print("Dismissed meanwhile:\n" + table_text(kOwedClosureTable, dismissals));
  if (!still_owed.empty()) print("Still owed:\n" + table_text(kOwedTable, still_owed));
  if (!dismissals.empty() || !still_owed.empty()) return 1;
  print_line("Finished.");
  return 0;
}

// Only the beginning of a very long plan is known, so every entry then counts.
json::array planned_entries(const json::array& entries, const json::object& plan) {
  if (plan.contains("more_entries")) return entries;
  json::array planned;
  for (const json::value& value : entries) {
    if (overlaps_plan(value.get_object(), plan)) planned.push_back(value);
  }
  return planned;
}

// Waits through a failover. Returns the exit status.
Result<int> await_owed_work(const ApiClient& client, json::object selection,
                            const json::object& plan) {
  selection.erase("code");  // A time can end with another cause.
  std::fflush(stdout);
  const auto state_of = [](const json::value& one) { return text_of(one.get_object(), "state"); };
  Duration explains_at = system_clock().steady() + kOwedSilenceLimit;
  Duration pause = kOwedPollInterval;
  for (Duration answered_at = system_clock().steady();; let_pass(pause)) {
    const Duration asked_at = system_clock().steady();
    auto entries = fetch_owed(client, owed_list_path(selection) + "&consistent=true");
    if (!entries) {
      if (system_clock().steady() > answered_at + kOwedOutageLimit || !may_pass(client, selection))
        return fail(entries.error());
      continue;
    }
    answered_at = system_clock().steady();
    // A long list costs the server more, so it is polled less often.
    pause = std::clamp<Duration>((answered_at - asked_at) * 20, kOwedPollInterval, seconds(10));
    entries = planned_entries(*entries, plan);
    if (std::cmp_equal(std::ranges::count(*entries, "owed", state_of), entries->size()))
      return report_end_of_wait(*entries, fetch_dismissals(client, plan));
    if (std::ranges::contains(*entries, "running", state_of)) explains_at = Duration::max();
    if (answered_at < explains_at) continue;
    explains_at = Duration::max();
    print_notes("note: ",
                {"nothing has been seen to start; `dkron status` says what it waits for"});
  }
}

std::string owed_amount(const json::object& change) {
  return count_text(owed_number(change, "times"), "time") + " of " +
         count_text(owed_number(change, "jobs"), "job");
}

std::string left_out_note(const json::object& change) {
  const bool needs_consent =
      std::ranges::any_of(array_in(change, "entries"), [](const json::value& one) {
        return one.is_object() && text_of(one.get_object(), "plan") == "needs_consent";
      });
  return "Left out: " + count_text(owed_number(change, "left_out"), "time") +
         (needs_consent ? ". Check whether that work was done; then mark it, dismiss it, or add "
                          "--include-may-have-run."
                        : ". `dkron status` gives the next step.");
}

struct OwedVerb {
  std::string route;
  std::string infinitive;
  std::string result;
};

// `request` selects the times.
Result<Reply> change_selected_work(const Flags& flags, const ApiClient& client,
                                   const OwedVerb& verb, json::object request) {
  request["all"] = flags.is_on("all");
  request["include_may_have_run"] = flags.is_on("include-may-have-run");
  if (flags.has("reason")) request["reason"] = flags.get("reason", {});
  const auto post = [&](bool is_dry_run) {
    request["dry_run"] = is_dry_run;
    return object_from(client.call("POST", "/v1/owed/" + verb.route, json::serialize(request)));
  };
  DK_ASSIGN(json::object change, post(true));
  if (!array_in(change, "entries").empty())
    print(table_text(kOwedPlanTable, array_in(change, "entries")));
  if (change.contains("more_entries"))
    print_line("and " + text_of(change, "more_entries") + " more");
  // What becomes owed from now on was not in the plan.
  if (change.contains("until")) request["until"] = change.at("until");
  const json::object awaited = flags.is_on("wait") ? selection_to_await(client, request) : request;
  if (owed_number(change, "times") == 0) {
    print_line("Nothing to " + verb.infinitive + ".");
  } else if (flags.is_on("dry-run")) {
    print_line("This would " + verb.infinitive + " " + owed_amount(change) + ".");
  } else {
    const bool asks = (::isatty(STDIN_FILENO) != 0 && verb.route != "cancel") ||
                      (verb.route == "dismiss" && flags.is_on("all"));
    std::fflush(stdout);
    if (asks && !flags.is_on("yes"))
      DK_TRY(confirm_bulk(verb.infinitive + " " + owed_amount(change)));
    DK_ASSIGN(change, post(false));
    print_line(verb.result + " " + owed_amount(change) + ".");
  }
  change["dry_run"] = flags.is_on("dry-run");
  Reply reply = flags.is_on("wait") && !array_in(change, "entries").empty()
                    ? after_waiting(change, await_owed_work(client, awaited, change))
                    : Reply{.data = change};
  if (owed_number(change, "left_out") == 0) return reply;
  reply.notes.push_back(left_out_note(change));
  if (owed_number(change, "times") == 0 && !flags.is_on("dry-run")) reply.status = 1;
  return reply;
}

Result<Reply> change_owed_work(const Flags& flags, const OwedVerb& verb) {
  if (flags.is_on("all") && !flags.positional.empty())
    return usage_error("--all cannot be used with a job name");
  const ApiClient client = client_of(flags);
  DK_ASSIGN(json::object selection, read_owed_flags(flags, client));
  return change_selected_work(flags, client, verb, std::move(selection));
}

// A date stands for the only time that the job owes on that day.
Result<std::string> read_marked_time(const ApiClient& client, const std::string& job,
                                     const std::string& text) {
  DK_ASSIGN(const auto span, read_job_time(client, job, text));
  if (span.first == span.last) return format_rfc3339(span.first);
  json::object day{{"since", format_rfc3339(span.first)}, {"until", format_rfc3339(span.last)}};
  day["jobs"].emplace_array().emplace_back(job);
  DK_ASSIGN(const auto entries, fetch_owed(client, owed_list_path(day)));
  if (entries.size() == 1 && owed_number(entries.front().get_object(), "count") == 1)
    return text_of(entries.front().get_object(), "last");
  return invalid("job " + job + " does not owe exactly one time on that day; give the time too");
}

// Without a time, the job must owe only one.
Result<json::object> mark_one_time(const Flags& flags, const ApiClient& client,
                                   const std::string& time) {
  DK_ASSIGN(const auto values, read_pairs_flag(flags, "value"));
  json::object request{{"reason", flags.get("reason", {})},
                       {"values", values},
                       {"include_may_have_run", flags.is_on("include-may-have-run")},
                       {"dry_run", flags.is_on("dry-run")}};
  if (!time.empty()) request["time"] = time;
  DK_ASSIGN(const auto response, client.ask("POST", job_path(flags.positional.front()) + "/mark",
                                            json::serialize(request)));
  if (!ApiClient::is_success(response)) return ApiClient::failure(response, ErrorCode::Io);
  print_warning_of(response);
  DK_ASSIGN(auto marked, object_from(response.body));
  marked["dry_run"] = flags.is_on("dry-run");
  return marked;
}

std::string describe_mark(const json::object& marked) {
  return "job " + text_of(marked, "job") + (is_true(marked, "dry_run") ? " would be" : "") +
         " marked as done for " + time_of(marked, "time");
}

// Each mark can start later steps, so each is a request of its own.
Result<Reply> mark_step_for_times(const Flags& flags, const ApiClient& client,
                                  const json::object& selection) {
  constexpr std::size_t kTimesLimit = 1'000;
  DK_ASSIGN(const auto entries, fetch_owed(client, owed_list_path(selection) + "&consistent=true"));
  std::vector<Instant> times;
  for (const json::value& value : entries) {
    const json::object& entry = value.get_object();
    const Instant last = instant_of(entry, "last");
    const auto further = static_cast<std::int64_t>(
        text_of(entry, "must_succeed") == "latest" ? 0 : owed_number(entry, "count") - 1);
    const Duration interval =
        (last - instant_of(entry, "first")) / std::max<std::int64_t>(further, 1);
    for (std::int64_t back = further; back >= 0 && times.size() <= kTimesLimit; --back)
      times.push_back(last - back * interval);
  }
  if (times.size() > kTimesLimit)
    return invalid(
        "one step can be marked for at most 1000 times at once; choose a shorter "
        "period, or add --all-steps");
  if (times.empty()) print_line("Nothing to mark.");
  if (!times.empty() && ::isatty(STDIN_FILENO) != 0 && !flags.is_on("yes") &&
      !flags.is_on("dry-run"))
    DK_TRY(confirm_bulk("mark " + count_text(times.size(), "time") + " as done"));
  json::array marks;
  for (const Instant time : times) {
    DK_ASSIGN(auto marked, mark_one_time(flags, client, format_rfc3339(time)));
    print_line(describe_mark(marked));
    marks.push_back(std::move(marked));
  }
  return Reply{.data = json::object{{"marks", std::move(marks)}}};
}

Result<Reply> mark_owed_times(const Flags& flags) {
  if (!flags.has("reason")) return usage_error("--reason is required");
  const bool has_range = flags.has("since") || flags.has("until") || flags.has("cause");
  if (has_range && flags.positional.size() > 1)
    return usage_error("a time cannot be used with --since, --until or --cause");
  const std::string& name = flags.positional.front();
  const ApiClient client = client_of(flags);
  std::string time;
  if (flags.positional.size() > 1) {
    DK_ASSIGN(time, read_marked_time(client, name, flags.positional[1]));
  }
  if (!has_range && !flags.is_on("all-steps")) {
    DK_ASSIGN(const auto marked, mark_one_time(flags, client, time));
    return Reply{.data = marked, .text = describe_mark(marked)};
  }
  DK_ASSIGN(json::object selection, read_owed_flags(flags, client));
  if (!time.empty()) {
    DK_ASSIGN(const auto span, read_owed_span(client, {name}, time));
    selection = {{"since", format_rfc3339(span.first)}, {"until", format_rfc3339(span.last)}};
    selection["jobs"].emplace_array().emplace_back(name);
  }
  DK_ASSIGN(const auto job, object_from(client.call("GET", job_path(name))));
  const bool is_in_pipeline = !text_of(job, "parent_job").empty() ||
                              !array_in(job, "parents").empty() ||
                              !array_in(job, "dependent_jobs").empty();
  if (!flags.is_on("all-steps") &&
      (is_in_pipeline || flags.has("value") || flags.is_on("include-may-have-run")))
    return mark_step_for_times(flags, client, selection);
  return change_selected_work(flags, client, {"mark", "mark", "Marked"}, std::move(selection));
}

Command owed_change_command(const OwedVerb& verb, const char* summary, const char* description,
                            std::span<const Option> options) {
  return {verb.route,
          summary,
          description,
          Operands("[JOB...]", "expected job names, or --all").unless({"all"}),
          options,
          [verb](const Flags& flags) { return change_owed_work(flags, verb); },
          summary_with(kOwedPlanTable, kOwedTable)};
}

}  // namespace

Command owed_command() {
  Command finish = owed_change_command(
      {"finish", "finish", "Finishing"}, "Run what is left of owed times",
      "Shows a plan, then runs what is left of each time, oldest first, with its own scheduled\n"
      "time, inputs and values. Nothing that has succeeded is repeated. On a terminal, it asks "
      "first.",
      kOwedFinishOptions);
  finish.rules = {{"dry-run", FlagRule::Kind::Excludes, "wait"}};
  Command group;
  group.name = "owed";
  group.summary = "List and finish the scheduled times that are still undone";
  group.description = group.summary + ". `dkron owed [JOB]` is short for\n`dkron owed list [JOB]`.";
  group.is_ours = true;
  group.default_command = "list";
  group.commands = {
      owed_change_command(
          {"cancel", "stop finishing", "No longer finishing"}, "Stop finishing owed times",
          "Times that have not started stay owed. Runs in progress continue.", kOwedCancelOptions),
      owed_change_command({"dismiss", "dismiss", "Dismissed"}, "Give up owed times",
                          "Closes the entries and starts nothing. It asks first on a terminal, and "
                          "with --all.",
                          kOwedDismissOptions),
      std::move(finish),
      {.name = "list",
       .summary = "List the owed times of all jobs, or of some",
       .description = "",
       .operands = Operands("[JOB...]").refusing_empty(kEmptyJobName),
       .options = kOwedListOptions,
       .run = list_owed_work,
       .output = list_of(kOwedTable, kOwedClosureTable),
       .rules = {{"closed", FlagRule::Kind::Excludes, "since"},
                 {"closed", FlagRule::Kind::Excludes, "cause"},
                 {"closed", FlagRule::Kind::Excludes, "until"}}},
      {.name = "mark",
       .summary = "Accept work that was done in another way",
       .description =
           "Counts a scheduled time of a job or step as a success: later steps start, and needs "
           "and\ndeadlines are met. TIME is in the job's time zone, and optional if it owes only "
           "one.\nWith --since, --until, --cause or --all-steps, it marks all owed times that "
           "match.",
       .operands = {"JOB [TIME]", "expected a job name and an optional time"},
       .options = kOwedMarkOptions,
       .run = mark_owed_times,
       .rules = {{"all-steps", FlagRule::Kind::Excludes, "value"},
                 {"all-steps", FlagRule::Kind::Excludes, "include-may-have-run"}}}};
  return group;
}

}  // namespace dkron::cli
