#include "roles/leader/calendar_extender.h"

#include <string>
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
  const auto visited =
      state::visit_calendars(reader, [&](const std::string& name, const store::Calendar& stored) {
        const auto recurrence = state::get_recurrence(stored);
        if (!recurrence || !model::needs_extension(*recurrence, now)) return;
        auto extended = model::extend_calendar(state::get_days(stored), *recurrence, now);
        if (!extended) return log_failed_extension(name, extended.error());
        changes.push_back({name, std::move(extended->days), state::kCalendarExtension,
                           std::move(extended->recurrence), stored.revision()});
      });
  if (!visited) log_failed_extension("", visited.error());
  return changes;
}

void CalendarExtender::start() {
  timer_->start(kInterval, [this] { start(); });
  services_.workers.try_post([&control = control_, &store = services_.store,
                              now = services_.clock.wall(), post = services_.loop.poster()] {
    for (const state::CalendarChange& change : plan_extensions(store.reader(), now)) {
      post([&control, name = change.name, write = state::to_write(change)] {
        control.submit(write, [name](const Result<std::string>& done) {
          if (!done) log_failed_extension(name, done.error());
        });
      });
    }
  });
}

}  // namespace dkron::leader
