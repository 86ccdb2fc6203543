#include "core/state/calendars/calendars.h"

#include <algorithm>
#include <ranges>

#include "core/state/views.h"
#include "domain/model/calendars/moved_times.h"
#include "domain/model/rows.h"
#include "lib/base/try.h"
#include "storage/store/keys.h"
#include "core/state/features.h"
#include "domain/model/calendars/dates.h"

namespace dkron::state {

namespace keys = store::keys;
using model::set_time;

namespace {

std::unexpected<Error> unreadable(std::string_view name) {
  return fail(ErrorCode::Corrupt, "store: unreadable calendar " + std::string(name));
}

bool contains(const std::vector<std::string>& names, const std::string& name) {
  return std::find(names.begin(), names.end(), name) != names.end();
}

void set_contents(const CalendarChange& change, store::Calendar* calendar) {
  const cron::Days days = change.days.value_or(cron::Days());
  for (const cron::DayRange& range : days.ranges()) {
    auto* added = calendar->add_days();
    added->set_first(range.first);
    added->set_last(range.last);
  }
  calendar->set_revision(change.only_if_revision);
  calendar->set_is_complete(change.is_complete);
  if (!change.recurrence) return;
  calendar->mutable_recurrence()->set_events(change.recurrence->events);
  calendar->mutable_recurrence()->set_timezone(change.recurrence->timezone);
  calendar->mutable_recurrence()->set_expanded_until(change.recurrence->expanded_until);
}

model::Continuation continue_after_change(const model::Job& before, const model::Job& job,
                                          const TimeZone& server_zone, Instant now) {
  const auto schedule = model::parse_or_estimate_schedule(job, server_zone);
  if (!schedule) return {};
  const auto earlier =
      job.moves_closed_times() ? model::parse_or_estimate_schedule(before, server_zone) : schedule;
  return model::continue_on_other_days(before, earlier.value_or(*schedule), job, *schedule, now);
}

}  // namespace

Result<std::optional<store::Calendar>> find_calendar(const store::Reader& reader,
                                                     const std::string& name) {
  DK_ASSIGN(const auto row, reader.get(keys::calendar(name)));
  if (!row) return std::nullopt;
  store::Calendar calendar;
  if (!calendar.ParseFromString(*row)) return unreadable(name);
  return calendar;
}

Result<void> check_room_in_calendar(const std::string& name, const store::Calendar& calendar) {
  if (calendar.jobs() < kCalendarJobsLimit) return {};
  return fail(ErrorCode::Conflict, "the calendar " + name + " is used by " +
                                       std::to_string(calendar.jobs()) +
                                       " jobs, which is the limit");
}

Result<void> visit_calendars(
    const store::Reader& reader,
    const std::function<void(const std::string& name, const store::Calendar&)>& visit) {
  const std::string prefix = keys::calendar("");
  std::string damaged;
  DK_TRY(
      reader.scan(prefix, keys::end_of(prefix), [&](std::string_view key, std::string_view value) {
        const std::string name(key.substr(prefix.size()));
        store::Calendar calendar;
        if (!calendar.ParseFromArray(value.data(), static_cast<int>(value.size()))) {
          damaged = name;
          return false;
        }
        visit(name, calendar);
        return true;
      }));
  if (!damaged.empty()) return unreadable(damaged);
  return {};
}

cron::Days get_days(const store::Calendar& calendar) {
  std::vector<cron::DayRange> ranges;
  for (const auto& range : calendar.days()) ranges.push_back({range.first(), range.last()});
  return cron::Days(std::move(ranges));
}

std::optional<model::Recurrence> get_recurrence(const store::Calendar& calendar) {
  if (!calendar.has_recurrence()) return std::nullopt;
  const auto& stored = calendar.recurrence();
  return model::Recurrence{stored.events(), stored.timezone(), stored.expanded_until()};
}

Result<std::vector<EndingCalendar>> list_ending_calendars(const store::Reader& reader,
                                                          Instant now) {
  std::vector<EndingCalendar> ending;
  DK_ASSIGN(const auto cluster, read_cluster(reader));
  if (cluster_version_of(cluster) < kSafeDefaultsVersion) return ending;
  const std::int32_t horizon = model::day_of_second(now.unix_seconds()) + kCalendarNoticeDays;
  DK_TRY(visit_calendars(reader, [&](const std::string& name, const store::Calendar& calendar) {
    if (calendar.jobs() == 0 || calendar.has_recurrence() || calendar.is_complete()) return;
    if (calendar.days().empty()) return ending.push_back({name, std::nullopt});
    const std::int32_t last_day = calendar.days().rbegin()->last();
    if (last_day <= horizon) ending.push_back({name, last_day});
  }));
  return ending;
}

std::string describe_ending_calendars(const std::vector<EndingCalendar>& calendars, Instant now) {
  constexpr std::size_t kCalendarsShown = 5;
  const std::int32_t today = model::day_of_second(now.unix_seconds());
  std::string text;
  for (const auto& [name, last_day] : calendars | std::views::take(kCalendarsShown)) {
    text += (text.empty() ? "calendar " : "; calendar ") + name;
    text += !last_day
                ? " has no days"
                : (*last_day < today ? " ended on " : " ends on ") + model::date_text(*last_day);
  }
  if (calendars.size() > kCalendarsShown)
    text += "; and " + std::to_string(calendars.size() - kCalendarsShown) + " more";
  return text;
}

bool uses_calendar(const model::Job& job, const std::string& name) {
  return contains(job.only_on, name) || contains(job.not_on, name);
}

Result<void> read_days(const store::Reader& reader, model::Job* job, const CalendarChange* change) {
  if (job->only_on.empty() && job->not_on.empty()) return {};
  const auto join = [&](const std::vector<std::string>& names) -> Result<cron::Days> {
    cron::Days all;
    for (const std::string& name : names) {
      if (change != nullptr && change->name == name) {
        all = all.with(change->days.value_or(cron::Days()));
        continue;
      }
      DK_ASSIGN(const auto calendar, find_calendar(reader, name));
      if (!calendar) continue;
      all = all.with(get_days(*calendar));
      job->calendars_revision = std::max(job->calendars_revision, calendar->revision());
    }
    return all;
  };
  job->calendars_revision = 0;
  auto only = join(job->only_on);
  const auto never = join(job->not_on);
  if (!only || !never) return fail(!only ? only.error() : never.error());
  if (job->only_on.empty()) only = cron::Days::all();
  job->days = std::make_shared<const cron::Days>(only->without(*never));
  return {};
}

Write to_write(const CalendarChange& change) {
  if (change.days) {
    store::SetCalendarCommand command;
    command.set_name(change.name);
    set_contents(change, command.mutable_calendar());
    return make_write(Kind::SetCalendar, command, change.by);
  }
  store::DeleteCalendarCommand command;
  command.set_name(change.name);
  Write write = make_write(Kind::DeleteCalendar, command, change.by);
  write.may_resend = false;  // A second deletion would report that the calendar does not exist.
  return write;
}

Result<store::SetCalendarCommand> plan_change(const store::Reader& reader,
                                              const CalendarChange& change,
                                              const TimeZone& server_zone, Instant now) {
  store::SetCalendarCommand command;
  command.set_name(change.name);
  set_contents(change, command.mutable_calendar());
  set_time(command.mutable_calendar()->mutable_changed_at(), now);
  command.mutable_calendar()->set_changed_by(change.by);
  DK_ASSIGN(const auto stored, find_calendar(reader, change.name));
  if (!stored || stored->jobs() == 0) return command;
  Result<void> read;
  auto visited = visit_jobs(reader, [&](model::Job job) {
    if (!uses_calendar(job, change.name)) return true;
    model::Job before = job;
    if (read = read_days(reader, &job, &change); !read) return false;
    if (job.moves_closed_times()) read = read_days(reader, &before);
    if (!read) return false;
    auto* move = command.add_moves();
    move->set_uid(job.uid);
    move->set_schedule_revision(job.schedule_revision);
    const auto [next, decided_until] = continue_after_change(before, job, server_zone, now);
    if (!next.is_zero()) set_time(move->mutable_next(), next);
    if (decided_until) set_time(move->mutable_decided_until(), *decided_until);
    return true;
  });
  if (!visited || !read) return fail(!visited ? visited.error() : read.error());
  return command;
}

}  // namespace dkron::state
