// The descriptor of calendars.
#include "core/state/calendars/calendars.h"
#include "core/state/calendars/rules.h"
#include "core/state/subject_builder.h"

namespace dkron::state {
namespace {

std::string calendar_content(std::string_view value) {
  auto calendar = parse_as<store::Calendar>(value);
  // The leader keeps adding days to a recurring calendar.
  if (calendar.has_recurrence())
    return calendar.recurrence().timezone() + '\n' + calendar.recurrence().events() +
           (calendar.is_complete() ? "\ncomplete" : "");
  store::Calendar days;
  days.mutable_days()->Swap(calendar.mutable_days());
  days.set_is_complete(calendar.is_complete());
  return to_row_bytes(days);
}

std::string calendar_summary(std::string_view value) {
  return changed_at_text(parse_as<store::Calendar>(value).changed_at());
}

Write copy_calendar(std::string_view name, std::string_view value) {
  const auto calendar = parse_as<store::Calendar>(value);
  return to_write(CalendarChange{std::string(name), get_days(calendar), calendar.changed_by(),
                                 get_recurrence(calendar), 0, calendar.is_complete()});
}

Result<void> check_calendar_users(InvariantCheck& check) {
  std::map<std::string, std::uint64_t> users;
  DK_TRY(
      scan_prefix<store::JobDefinition>(check.reader, "j/", [&](std::string_view, const auto& job) {
        for (const std::string& name : calendars_of(job)) ++users[name];
        return true;
      }));
  DK_TRY(scan_prefix<store::Calendar>(
      check.reader, "c/", [&](std::string_view key, const auto& calendar) {
        const std::string name(key.substr(2));
        check.expect_count(users[name], calendar.jobs(), "jobs that use calendar " + name);
        users.erase(name);
        return true;
      }));
  for (const auto& [name, count] : users)
    check.expect(false, "calendar " + name + " is in use but does not exist");
  return {};
}

}  // namespace

Subject calendars_subject() {
  Subject subject;
  subject.commands = {
      command_row<apply_set_calendar, prepare_set_calendar>(
          Kind::SetCalendar, "SetCalendar", 1, Origin::User,
          [](auto&, auto& c) { return "calendar " + go::quote(c.name()) + " saved"; }),
      command_row<apply_delete_calendar, prepare_delete_calendar>(
          Kind::DeleteCalendar, "DeleteCalendar", 1, Origin::User,
          [](auto&, auto& c) { return "calendar " + go::quote(c.name()) + " deleted"; }),
  };
  subject.rows = {
      {.prefix = "c/",
       .is_readable = is_row_of<store::Calendar>,
       .noun = "calendar",
       .json_name = "calendars",
       .content = calendar_content,
       .summary = calendar_summary,
       .copy = copy_calendar},
  };
  subject.check = check_calendar_users;
  return subject;
}

}  // namespace dkron::state
