#include "roles/leader/calendar_extender.h"

#include <string>
#include <tuple>
#include <utility>

#include "lib/base/log.h"

namespace dkron::leader {
namespace {

void log_failed_extension(const std::string& name, const Error& error) {
  log::error("scheduler: Cannot extend recurring calendar", {{"calendar", name}, {"error", error}});
}

}  // namespace

std::vector<state::CalendarChange> plan_extensions(const store::Reader& reader, Instant now) {
  std::vector<state::CalendarChange> changes;
  const auto visited = state::visit_calendars(reader, [&](const std::string& name,
                                                          const store::Calendar& stored) {
    const auto recurrence = state::get_recurrence(stored);
    if (!recurrence || !model::needs_extension(*recurrence, now)) return;
    auto extended = model::extend_calendar(state::get_days(stored), *recurrence, now);
    if (!extended) return log_failed_extension(name, extended.error());
    changes.push_back({name, std::move(extended->days), state::kCalendarExtension,
                       std::move(extended->recurrence), stored.revision(), stored.is_complete()});
  });
  if (!visited) log_failed_extension("", visited.error());
  return changes;
}

void CalendarExtender::start() {
  term_.begin();
  extend();
}

void CalendarExtender::extend() {
  term_.after(kInterval, [this] { extend(); });
  using Writes = std::vector<std::pair<std::string, state::Write>>;  // With the calendars' names.
  const auto plan = [&store = services_.store, now = services_.clock.wall()] {
    Writes writes;
    for (const state::CalendarChange& change : plan_extensions(store.reader(), now))
      writes.emplace_back(change.name, state::to_write(change));
    return writes;
  };
  std::ignore = term_.read(plan, [this](const Writes& writes) {
    for (const auto& write : writes) {
      control_.submit(write.second, [name = write.first](const Result<std::string>& done) {
        if (!done) log_failed_extension(name, done.error());
      });
    }
  });
}

}  // namespace dkron::leader
