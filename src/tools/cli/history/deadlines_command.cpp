#include "tools/cli/history/deadlines_command.h"

#include <algorithm>
#include <array>
#include <boost/json.hpp>
#include <vector>

#include "lib/base/text/lists.h"
#include "tools/cli/commands.h"
#include "tools/cli/history/pipeline_text.h"
#include "tools/cli/jobs/job_support.h"
#include "tools/cli/output/columns.h"
#include "tools/cli/time_text.h"

namespace dkron::cli {
namespace {

constexpr std::array kDeadlinesOptions{
    kApiAddr, Option{"in-danger", Type::Bool, "", "Show only deadlines that are missed or at risk"},
    Option{"limit", Type::Int, "100", "Maximum number of jobs to show, up to 10000"}};

std::string deadline_note(const json::object& deadline) {
  if (!instant_of(deadline, "finished_at").is_zero())
    return "finished at " + time_of(deadline, "finished_at");
  const std::string cause = with_shown_times(text_of(deadline, "cause"));
  const std::vector<std::string> path = strings_in(deadline, "critical_path");
  return cause.empty() || path.size() < 2 ? cause : cause + " (" + joined(path, " -> ") + ")";
}

std::string deadline_note_cell(const json::object& deadline) {
  const std::string note = deadline_note(deadline);
  return note.empty() ? "-" : note;
}

constexpr Column kDeadlineColumns[] = {
    {"JOB", "job"},
    {"STATUS", "status"},
    {"SCHEDULED", "scheduled_at", time_of},
    {"FINISH-BY", "finish_by", time_of},
    {"EXPECTED-END", "expected_end", time_of},
    {"NOTE", "finished_at cause critical_path", deadline_note_cell}};

Result<Reply> show_deadlines(const Flags& flags) {
  if (!flags.positional.empty()) {
    if (flags.has("in-danger") || flags.has("limit"))
      return usage_error("--in-danger and --limit apply only to the list of all jobs");
    return fetch_list(flags, job_path(flags.positional.front()) + "/deadlines");
  }
  std::string query = "limit=" + net::encode_query(flags.get("limit", kDeadlinesOptions));
  if (config::read_bool(flags.get("in-danger", kDeadlinesOptions))) query += "&in_danger=true";
  DK_ASSIGN(auto deadlines, fetch_deadlines(client_of(flags), query));
  return Reply{.data = std::move(deadlines)};
}

}  // namespace

const Table kDeadlineTable{"Deadline", kDeadlineColumns, "job"};

Command deadlines_command() {
  Command command{
      "deadlines",
      "List the deadlines of jobs, with their expected ends",
      "Lists the most urgent deadline of each job that has finish_by. With a job, lists "
      "its\nlast, open and next deadlines.",
      Operands("[JOB]").refusing_empty(kNoJobName),
      kDeadlinesOptions,
      show_deadlines,
      list_of(kDeadlineTable)};
  command.is_ours = true;
  return command;
}

Result<json::array> fetch_deadlines(const ApiClient& client, const std::string& query) {
  DK_ASSIGN(const auto response, client.get_list("/v1/deadlines?" + query));
  DK_ASSIGN(auto deadlines, array_from(response.body));
  const std::string total(net::find_header(response.headers, "X-Total-Count"));
  if (config::read_int(total) > std::ssize(deadlines))
    print_notes("note: ", {"there are " + total + " deadlines; see `dkron deadlines --limit`"});
  return deadlines;
}

std::string deadline_summary(const json::object& deadline) {
  std::string status = text_of(deadline, "status");
  std::ranges::replace(status, '_', ' ');
  std::string text = time_of(deadline, "finish_by") + ", " + status;
  if (!instant_of(deadline, "expected_end").is_zero())
    text += ", expected end " + time_of(deadline, "expected_end");
  const std::string note = deadline_note(deadline);
  return note.empty() ? text : text + ": " + note;
}

ExpectedEnds fetch_expected_ends(const ApiClient& client) {
  ExpectedEnds ends;
  for (const json::value& value :
       array_from(client.call("GET", "/v1/busy?forecast=true")).value_or(json::array())) {
    const json::object* run = value.if_object();
    if (run == nullptr || !run->contains("expected_end")) continue;
    Instant& end = ends[text_of(*run, "job_name")];
    end = std::max(end, instant_of(*run, "expected_end"));
  }
  return ends;
}

}  // namespace dkron::cli
