#include "coordination/rpc/client/version_1_writes.h"

#include <utility>
#include <vector>

#include "core/state/calendars/calendars.h"

namespace dkron::rpc {
namespace {

Version1Request pause_request(const state::Write& write) {
  store::SetPauseCommand command;
  command.ParseFromString(write.payload);
  auto request = std::make_unique<v1::SetPausedRequest>();
  request->set_paused(command.paused());
  return {"SetPaused", std::move(request)};
}

Version1Request set_calendar_request(const state::Write& write) {
  store::SetCalendarCommand command;
  command.ParseFromString(write.payload);
  auto request = std::make_unique<v1::ChangeCalendarRequest>();
  request->set_name(command.name());
  request->set_by(write.options.by);
  for (const auto& range : command.calendar().days()) {
    request->add_days(range.first());
    request->add_days(range.last());
  }
  return {"ChangeCalendar", std::move(request)};
}

Version1Request delete_calendar_request(const state::Write& write) {
  store::DeleteCalendarCommand command;
  command.ParseFromString(write.payload);
  auto request = std::make_unique<v1::ChangeCalendarRequest>();
  request->set_name(command.name());
  request->set_by(write.options.by);
  request->set_is_deleted(true);
  return {"ChangeCalendar", std::move(request)};
}

}  // namespace

std::optional<Version1Request> to_version_1_request(const state::Write& write) {
  switch (write.kind) {
    case state::Kind::SetPause: return pause_request(write);
    case state::Kind::SetCalendar: return set_calendar_request(write);
    case state::Kind::DeleteCalendar: return delete_calendar_request(write);
    default: return std::nullopt;
  }
}

state::Write to_write(const v1::SetPausedRequest& request) {
  store::SetPauseCommand command;
  command.set_paused(request.paused());
  return state::make_write(state::Kind::SetPause, command);
}

state::Write to_write(const v1::ChangeCalendarRequest& request) {
  state::CalendarChange change{request.name(), std::nullopt, request.by()};
  if (!request.is_deleted()) {
    std::vector<cron::DayRange> ranges;
    for (int i = 0; i + 1 < request.days_size(); i += 2)
      ranges.push_back({request.days(i), request.days(i + 1)});
    change.days.emplace(std::move(ranges));
  }
  return state::to_write(change);
}

}  // namespace dkron::rpc
