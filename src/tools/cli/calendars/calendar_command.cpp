// `dkron calendar`: the lists of dates that schedules of jobs can name, over the REST API.
#include <array>
#include <boost/json.hpp>

#include "lib/net/http/http.h"
#include "tools/cli/api_command.h"
#include "tools/cli/commands.h"
#include "tools/cli/table.h"

namespace dkron::cli {
namespace {

constexpr std::array kCalendarListOptions{kApiAddr, kFormat};

std::string calendar_path(const std::string& name) {
  return "/v1/calendars/" + net::encode_segment(name);
}

std::string calendar_table(const json::array& calendars) {
  std::vector<std::vector<std::string>> rows;
  for (const json::value& value : calendars) {
    const json::object* calendar = value.if_object();
    if (calendar == nullptr) continue;
    const json::value* dates = calendar->if_contains("dates");
    const std::size_t count = dates != nullptr && dates->is_array() ? dates->as_array().size() : 0;
    rows.push_back({text_of(*calendar, "name"), std::to_string(count), text_of(*calendar, "jobs"),
                    time_of(*calendar, "changed_at"), text_of(*calendar, "changed_by")});
  }
  return format_table({"NAME", "DATES", "JOBS", "CHANGED", "BY"}, rows);
}

Result<int> list_calendars(const Flags& flags) {
  return print_list(flags, kCalendarListOptions, "/v1/calendars", calendar_table);
}

Result<int> get_calendar(const Flags& flags) {
  if (flags.positional.size() != 1) return usage_error("expected exactly one calendar name");
  return print_document(flags, calendar_path(flags.positional.front()));
}

Result<int> set_calendar(const Flags& flags) {
  if (flags.positional.size() != 2) return usage_error("expected a calendar name and a file");
  const std::string& name = flags.positional.front();
  const auto text = read_input(flags.positional.back());
  if (!text) return fail(text.error());
  const auto answer = client_of(flags).ask("PUT", calendar_path(name), *text);
  if (!answer) return fail(answer.error());
  if (!ApiClient::is_success(*answer))
    return fail(ErrorCode::Io, flags.positional.back() + ": " + ApiClient::error_text(*answer),
                ApiClient::detail_of(*answer));
  print_line("calendar " + name + " saved");
  const std::string_view warning = net::find_header(answer->headers, "X-Dkron-Warning");
  if (!warning.empty()) print_line("  warning: " + std::string(warning));
  return 0;
}

Result<int> delete_calendars(const Flags& flags) {
  if (flags.positional.empty()) return usage_error("expected at least one calendar name");
  for (const std::string& name : flags.positional) {
    if (auto answer = client_of(flags).call("DELETE", calendar_path(name)); !answer)
      return fail(answer.error());
    print_line("calendar " + name + " deleted");
  }
  return 0;
}

}  // namespace

Command calendar_command() {
  Command group;
  group.name = "calendar";
  group.summary = "Manage calendars of days that jobs include or exclude";
  group.is_ours = true;
  group.commands = {
      {"delete", "Delete calendars", "", "NAME...", kPlainOptions, delete_calendars, {}},
      {"get", "Show a calendar", "", "NAME", kDocumentOptions, get_calendar, {}},
      {"list", "List calendars", "", "", kCalendarListOptions, list_calendars, {}},
      {"set",
       "Create or replace a calendar from a file",
       "Creates or replaces a calendar. FILE is an iCalendar (.ics) file, a list of dates,\n"
       "or JSON such as {\"dates\": [\"2026-12-25\", ...]}. Use - to read standard input.",
       "NAME FILE",
       kPlainOptions,
       set_calendar,
       {}},
  };
  return group;
}

}  // namespace dkron::cli
