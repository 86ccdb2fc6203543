#include "tools/cli/history/deadlines_command.h"

#include <algorithm>
#include <array>
#include <boost/json.hpp>
#include <vector>

#include "lib/base/text/lists.h"
#include "tools/cli/commands.h"
#include "tools/cli/history/pipeline_text.h"
#include "tools/cli/jobs/job_support.h"
#include "tools/cli/table.h"

namespace dkron::cli {
namespace {

constexpr std::array kDeadlinesOptions{
    kApiAddr, kFormat,
    Option{"in-danger", Type::Bool, "", "Show only deadlines that are missed or at risk"},
    Option{"limit", Type::Int, "100", "Maximum number of jobs to show, up to 10000"}};

std::string deadline_note(const json::object& deadline) {
  if (!instant_of(deadline, "finished_at").is_zero())
    return "finished at " + time_of(deadline, "finished_at");
  const std::string cause = text_of(deadline, "cause");
  const std::vector<std::string> path = strings_in(deadline, "critical_path");
  return cause.empty() || path.size() < 2 ? cause : cause + " (" + joined(path, " -> ") + ")";
}

Result<int> show_deadlines(const Flags& flags) {
  DK_ASSIGN(const bool as_json, wants_json(flags, kDeadlinesOptions));
  if (!flags.positional.empty()) {
    DK_ASSIGN(const std::string name, single_name(flags));
    if (flags.has("in-danger") || flags.has("limit"))
      return usage_error("--in-danger and --limit apply only to the list of all jobs");
    return print_list(flags, kDeadlinesOptions, job_path(name) + "/deadlines", deadlines_table);
  }
  std::string query = "limit=" + net::encode_query(flags.get("limit", kDeadlinesOptions));
  if (config::read_bool(flags.get("in-danger", kDeadlinesOptions))) query += "&in_danger=true";
  DK_ASSIGN(const auto deadlines, fetch_deadlines(client_of(flags), query));
  print_line(as_json ? formatted(flags, json::serialize(deadlines)) : deadlines_table(deadlines));
  return 0;
}

}  // namespace

Command deadlines_command() {
  Command command{
      "deadlines",
      "List the deadlines of jobs, with their expected ends",
      "Lists the most urgent deadline of each job that has finish_by. With a job, lists "
      "its\nlast, open and next deadlines.",
      "[JOB]",
      kDeadlinesOptions,
      show_deadlines,
      {}};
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

std::string deadlines_table(const json::array& deadlines) {
  std::vector<std::vector<std::string>> rows;
  for (const json::value& value : deadlines) {
    const json::object* deadline = value.if_object();
    if (deadline == nullptr) continue;
    const std::string note = deadline_note(*deadline);
    rows.push_back({text_of(*deadline, "job"), text_of(*deadline, "status"),
                    time_of(*deadline, "scheduled_at"), time_of(*deadline, "finish_by"),
                    time_of(*deadline, "expected_end"), note.empty() ? "-" : note});
  }
  return format_table({"JOB", "STATUS", "SCHEDULED", "FINISH-BY", "EXPECTED-END", "NOTE"}, rows);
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
