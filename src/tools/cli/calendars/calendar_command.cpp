// `dkron calendar`: the lists of dates that schedules of jobs can name, over the REST API.
#include <array>
#include <boost/json.hpp>

#include "lib/base/try.h"
#include "lib/net/http/http.h"
#include "tools/cli/api_command.h"
#include "tools/cli/commands.h"
#include "tools/cli/output/changes.h"
#include "tools/cli/output/columns.h"

namespace dkron::cli {
namespace {

std::string calendar_path(const std::string& name) {
  return "/v1/calendars/" + net::encode_segment(name);
}

constexpr std::array kSetCalendarOptions{
    kApiAddr,
    Option{"complete", Type::Bool, "", "The list is meant to end, so its end needs no attention"}};

constexpr Column kCalendarColumns[] = {{"NAME", "name"},
                                       {"DATES", "dates", length_of},
                                       {"JOBS", "jobs"},
                                       {"CHANGED", "changed_at", time_of},
                                       {"BY", "changed_by"}};
constexpr Table kCalendarTable{"Calendar", kCalendarColumns, "name"};

Result<Reply> list_calendars(const Flags& flags) {
  return fetch_list(flags, "/v1/calendars");
}

Result<Reply> get_calendar(const Flags& flags) {
  return fetch_document(flags, calendar_path(flags.positional.front()));
}

Result<Reply> set_calendar(const Flags& flags) {
  const std::string& name = flags.positional.front();
  const auto text = read_input(flags.positional.back());
  if (!text) return fail(text.error());
  std::string path = calendar_path(name);
  if (flags.has("complete")) path += flags.is_on("complete") ? "?complete=true" : "?complete=false";
  const auto answer = client_of(flags).ask("PUT", path, *text);
  if (!answer) return fail(answer.error());
  if (!ApiClient::is_success(*answer))
    return fail(ErrorCode::Io, flags.positional.back() + ": " + ApiClient::error_text(*answer),
                ApiClient::detail_of(*answer));
  print_line("calendar " + name + " saved");
  print_item_warning(net::find_header(answer->headers, "X-Dkron-Warning"));
  return Reply{.data = change_of("calendar", name, "saved")};
}

Result<Reply> delete_calendars(const Flags& flags) {
  return change_each(flags, "calendar", "deleted", [&](const std::string& name) -> Result<void> {
    DK_TRY(client_of(flags).call("DELETE", calendar_path(name)));
    print_line("calendar " + name + " deleted");
    return {};
  });
}

}  // namespace

Command calendar_command() {
  Command group;
  group.name = "calendar";
  group.summary = "Manage calendars of days that jobs include or exclude";
  group.is_ours = true;
  group.commands = {
      {"delete",
       "Delete calendars",
       "",
       {"NAME...", "expected at least one calendar name"},
       kPlainOptions,
       delete_calendars,
       {}},
      {"get",
       "Show a calendar",
       "",
       {"NAME", "expected exactly one calendar name"},
       kPlainOptions,
       get_calendar,
       document_output()},
      {"list", "List calendars", "", "", kPlainOptions, list_calendars, list_of(kCalendarTable)},
      {"set",
       "Create or replace a calendar from a file",
       "Creates or replaces a calendar. FILE is an iCalendar (.ics) file, a list of dates,\n"
       "or JSON such as {\"dates\": [\"2026-12-25\", ...]}. Use - to read standard input.",
       {"NAME FILE", "expected a calendar name and a file"},
       kSetCalendarOptions,
       set_calendar,
       {}},
  };
  return group;
}

}  // namespace dkron::cli
