// `dkron job ledger`, `explain` and `history`: what happened to a job's times and its definition.
#include <array>
#include <boost/json.hpp>
#include <cmath>
#include <cstddef>
#include <set>

#include "lib/base/clock.h"
#include "lib/base/try.h"
#include "lib/codec/json_fields.h"
#include "lib/net/http/http.h"
#include "tools/cli/jobs/job_support.h"
#include "tools/cli/output/columns.h"
#include "tools/cli/time_text.h"

namespace dkron::cli {
namespace {

constexpr std::array kJobLedgerOptions{
    kApiAddr, kSince, Option{"limit", Type::Int, "20", "Maximum number of rows to show"}};
constexpr std::array kJobExplainOptions{
    kApiAddr, Option{"at", Type::String, "", "The same as the argument TIME"}};

std::string ledger_length(Duration length) {
  return shown_duration(length, format_duration(length));
}

std::string ledger_reason(const json::object& row) {
  const json::value* field = row.if_contains("wait");
  const json::object* wait = field != nullptr ? field->if_object() : nullptr;
  const json::value* late = row.if_contains("late_seconds");
  if (wait == nullptr && late != nullptr && late->is_double()) {
    const std::string delay = ledger_length(seconds(std::llround(late->get_double()))) + " late";
    return text_of(row, "reason").empty() ? delay : text_of(row, "reason") + " (" + delay + ")";
  }
  if (wait == nullptr) return text_or_dash(row, "reason");
  std::string reason = text_or_dash(text_of(row, "reason").empty() ? *wait : row, "reason");
  const json::value* length = wait->if_contains("seconds");
  if (length == nullptr || !length->is_double()) return reason;
  return reason + " (waited " +
         ledger_length(milliseconds(std::llround(length->get_double() * 1000))) + ")";
}

std::string ledger_until_cell(const json::object& row) {
  return text_of(row, "until") != text_of(row, "scheduled_at") ? time_of(row, "until") : "-";
}

std::string ledger_count_cell(const json::object& row) {
  return text_of(row, "count") + (is_true(row, "count_is_minimum") ? "+" : "");
}

std::string ledger_outcome_cell(const json::object& row) {
  if (row.contains("dismissed_by")) return "dismissed";
  if (is_true(row, "may_have_run")) return "may have run";
  // People see the outcomes of `dkron runs`.
  if (prints_to_terminal() && text_of(row, "group").empty()) {
    const std::string reason = text_of(row, "reason");
    if (reason == "queued" || text_of(row, "outcome") == "pending") return "waiting";
    if (reason == "blocked" || reason == "parent lost") return "blocked";
    if (reason == "cancelled" || reason == "pipeline cancelled") return "cancelled";
  }
  return text_of(row, "outcome");
}

std::string ledger_result_cell(const json::object& row) {
  return text_or_dash(row, "result") +
         (row.contains("http_error") ? " (HTTP " + text_of(row, "http_error") + ")" : "");
}

std::string ledger_reason_cell(const json::object& row) {
  return ledger_reason(row) + (row.contains("outage") ? ", in an outage" : "");
}

constexpr Column kLedgerColumns[] = {
    {"SCHEDULED", "scheduled_at", time_of},
    {"UNTIL", "until scheduled_at", ledger_until_cell},
    {"COUNT", "count count_is_minimum", ledger_count_cell},
    {"OUTCOME", "outcome dismissed_by may_have_run group reason", ledger_outcome_cell},
    {"RESULT", "result http_error", ledger_result_cell},
    {"RUN", "group", text_or_dash},
    {"REASON", "reason late_seconds wait/reason wait/seconds outage", ledger_reason_cell}};
constexpr Table kLedgerTable{"LedgerRow", kLedgerColumns, "scheduled_at"};

Result<Reply> show_ledger(const Flags& flags) {
  const std::string path = job_path(flags.positional.front()) +
                           "/ledger?_start=0&_end=" + flags.get("limit", kJobLedgerOptions);
  return fetch_list(flags, path, "until");
}

// Of a day, and without any time, it is the latest one that the ledger has, or that the job's
// pipeline has: a dependent job gets a row only if it does not run.
Result<Instant> time_to_explain(const Flags& flags, const ApiClient& client) {
  const std::string& name = flags.positional.front();
  const bool has_argument = flags.positional.size() > 1;
  if (flags.has("at") && has_argument) return usage_error("give either TIME or --at, not both");
  const bool has_time = flags.has("at") || has_argument;
  DK_ASSIGN(const auto span, has_time
                                 ? read_job_time(client, name,
                                                 has_argument ? flags.positional[1]
                                                              : flags.get("at", kJobExplainOptions))
                                 : TimeSpan{Instant(), system_clock().wall()});
  if (span.first == span.last) return span.first;
  DK_ASSIGN(
      const auto rows,
      array_from(
          client.get_list(job_path(name) + "/ledger?_start=0&_end=" + (has_time ? "25000" : "1"))
              .transform(take_body)));
  const Instant end = std::min(span.last, system_clock().wall());
  DK_ASSIGN(const auto latest,
            object_from(client.call(
                "GET", job_path(name) + "/explain?at=" + net::encode_query(format_rfc3339(end)))));
  const Instant pipeline_at = instant_of(latest, "pipeline_at");
  for (const json::value& row : rows) {
    for (const char* field : {"until", "scheduled_at"}) {
      const Instant time = row.is_object() ? instant_of(row.get_object(), field) : Instant();
      if (!has_time || (time >= span.first && time <= span.last))
        return std::max(time, pipeline_at);
    }
  }
  if (!pipeline_at.is_zero() && pipeline_at >= span.first) return pipeline_at;
  return has_time ? span.first : span.last.floor_seconds();
}

std::string disabled_note(const ApiClient& client, const std::string& name) {
  const auto job = object_from(client.call("GET", job_path(name)));
  if (job && job->contains("held_since")) return "\nThe job is now held " + hold_summary(*job);
  if (!job || !is_true(*job, "disabled")) return "";
  const std::string reason = text_of(*job, "disabled_reason");
  return "\nThe job is now disabled" + (reason.empty() ? "" : " because " + reason) + ".";
}

// The ledger has neither the times that still wait for a leader, nor manual runs.
std::string present_trouble_note(const ApiClient& client, const std::string& name,
                                 const json::object& explanation) {
  const auto latest =
      object_from(client.call("GET", "/v1/runs?limit=1&job=" + net::encode_query(name)))
          .value_or(json::object());
  const json::array& runs = array_in(latest, "runs");
  const json::object* run = runs.empty() ? nullptr : runs.front().if_object();
  if (run == nullptr || !run->contains("cause")) return "";
  const bool is_waiting = text_of(*run, "outcome") == "waiting";
  if (is_waiting && text_of(*run, "run_id").empty() &&
      instant_of(*run, "time") > instant_of(explanation, "at"))
    return "\nThe time " + time_of(*run, "time") + " is " + text_of(*run, "cause") + ".";
  if (is_waiting || text_of(*run, "kind") != "manual") return "";
  return "\nIt was run manually at " + time_of(*run, "time") +
         ". Result: " + text_of(*run, "outcome") + cause_suffix(*run) + ".";
}

std::string explanation_text(const json::object& explanation) {
  std::string text = time_of(explanation, "at") + ": " + text_of(explanation, "text");
  const json::value* row = explanation.if_contains("row");
  const std::string result =
      row != nullptr && row->is_object() ? text_of(row->get_object(), "result") : "";
  if (!result.empty() && result != "waiting")
    text += " Result: " + result + cause_suffix(explanation) + ".";
  return text;
}

Result<Reply> explain_time(const Flags& flags) {
  const ApiClient client = client_of(flags);
  DK_ASSIGN(const auto at, time_to_explain(flags, client));
  const std::string path = job_path(flags.positional.front()) + "/explain?at=";
  const auto body = client.call("GET", path + net::encode_query(format_rfc3339(at)));
  DK_ASSIGN(const auto explanation, object_from(body));
  if (!shows_text(flags)) return Reply{.body = *body};
  std::string text = explanation_text(explanation);
  if (explanation.contains("nearest")) {
    DK_ASSIGN(
        const auto nearest,
        object_from(client.call("GET", path + net::encode_query(text_of(explanation, "nearest")))));
    text += "\nThe nearest scheduled time was " + explanation_text(nearest);
  }
  if (flags.positional.size() == 1 && !flags.has("at"))
    text += present_trouble_note(client, flags.positional.front(), explanation);
  return Reply{.text = with_shown_times(text + disabled_note(client, flags.positional.front()))};
}

std::string changed_fields(const json::object& before, const json::object& after) {
  std::set<std::string> fields;
  for (const json::object* job : {&before, &after}) {
    for (const auto& field : *job) {
      const json::value* old_value = before.if_contains(field.key());
      const json::value* new_value = after.if_contains(field.key());
      if (old_value == nullptr || new_value == nullptr || *old_value != *new_value)
        fields.emplace(field.key());
    }
  }
  std::string text;
  for (const std::string& field : fields) text.append(text.empty() ? "" : ", ").append(field);
  return text.empty() ? "-" : text;
}

std::string changed_fields_cell(const json::object& version) {
  const json::object* before = codec::find_object(&version, "+previous_job");
  const json::object* after = codec::find_object(&version, "job");
  if (before == nullptr) return "(oldest revision)";
  return after == nullptr ? "-" : changed_fields(*before, *after);
}

constexpr Column kRevisionColumns[] = {{"REVISION", "revision"},
                                       {"CHANGED", "changed_at", time_of},
                                       {"BY", "changed_by", text_or_dash},
                                       {"FIELDS", "job +previous_job", changed_fields_cell}};
constexpr Table kRevisionTable{"JobVersion", kRevisionColumns, "revision"};

Result<Reply> show_history(const Flags& flags) {
  DK_ASSIGN(Reply reply, fetch_list(flags, job_path(flags.positional.front()) + "/history"));
  if (!shows_text(flags)) return reply;
  json::array& versions = reply.data.get_array();  // Newest first.
  for (std::size_t i = 0; i + 1 < versions.size(); ++i) {
    const json::object* previous = codec::find_object(versions[i + 1].if_object(), "job");
    if (previous != nullptr && versions[i].is_object())
      versions[i].get_object()["+previous_job"] = *previous;
  }
  return reply;
}

}  // namespace

std::vector<Command> job_ledger_commands() {
  return {
      {"ledger", "List the outcome of each scheduled time of a job", "", one_job_name(),
       kJobLedgerOptions, show_ledger, list_of(kLedgerTable)},
      {"explain",
       "Explain why a job did or did not run",
       "Explains why a job did or did not run at TIME, such as -2h, yesterday or a date.\n"
       "For a day it takes that day's last scheduled time, and by default the latest one.\n"
       "If TIME is not a scheduled time, it also explains the nearest one.",
       {"NAME [TIME]", "expected a job name and an optional time"},
       kJobExplainOptions,
       explain_time,
       {}},
      {"history", "List the revisions of a job's definition",
       "Lists who changed the job, when, and which fields. `dkron job rollback` returns to one\n"
       "of these revisions.",
       one_job_name(), kPlainOptions, show_history, list_of(kRevisionTable)}};
}

}  // namespace dkron::cli
