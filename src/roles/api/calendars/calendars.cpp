// Calendars: named lists of dates, for the schedules of jobs.
//
// Dkron differs: the original has no such thing.
#include "core/state/calendars/calendars.h"
#include "domain/model/calendars/calendar.h"
#include "domain/model/rows.h"
#include "lib/base/text/json_writer.h"
#include "lib/base/try.h"
#include "roles/api/routes.h"
#include "roles/api/warnings.h"

namespace dkron::api {
namespace {

std::string calendar_json(const std::string& name, const store::Calendar& calendar) {
  auto json = JsonWriter::object();
  json.field("name", name);
  model::write_calendar_fields(json, state::get_days(calendar), state::get_recurrence(calendar),
                               calendar.is_complete());
  json.field("jobs", calendar.jobs()).field("changed_at", model::get_time(calendar.changed_at()));
  return json.field("changed_by", calendar.changed_by()).take();
}

Reply answer_calendar(const Services& services, const ExchangePtr& exchange) {
  return on_worker(services, exchange, [&services](const ExchangePtr& e) -> Reply {
    const std::string& name = e->parameter(0);
    DK_ASSIGN(const auto calendar, state::find_calendar(services.store.reader(), name));
    if (!calendar) return fail(ErrorCode::NotFound, "calendar " + name + " not found");
    return Response::json(200, calendar_json(name, *calendar));
  });
}

Reply set_calendar(const Services& services, const ExchangePtr& exchange) {
  DK_ASSIGN(auto calendar, model::parse_calendar(exchange->request().body, services.clock.wall()));
  // Only JSON has a field for it.
  const bool is_complete = exchange->find_flag("complete").value_or(calendar.is_complete);
  state::Write write = state::to_write({exchange->parameter(0), std::move(calendar.days),
                                        caller_of(*exchange), calendar.recurrence, 0, is_complete});
  write.options.proof = exchange->grant().principal().proof;
  return on_loop(services, exchange,
                 [&services, exchange, write, warnings = std::move(calendar.warnings)] {
                   return submit_write(services, exchange, write, [&services, exchange, warnings] {
                     add_warning_header(exchange, warnings);
                     return answer_calendar(services, exchange);
                   });
                 });
}

Reply get_calendars(const Services& services, const ExchangePtr&) {
  auto json = JsonWriter::array();
  DK_TRY(state::visit_calendars(services.store.reader(),
                                [&json](const std::string& name, const store::Calendar& calendar) {
                                  json.value(RawJson{calendar_json(name, calendar)});
                                }));
  return Response::json(200, json.take());
}

Reply delete_calendar(const Services& services, const ExchangePtr& exchange) {
  state::Write write = state::to_write({exchange->parameter(0), std::nullopt});
  write.options.proof = exchange->grant().principal().proof;
  return submit_write(services, exchange, std::move(write), empty_object);
}

}  // namespace

void add_calendar_routes(Router& router, const Services& services) {
  using net::Method;
  router.add(Method::Get, "/v1/calendars", auth::kByPath, worker_handler(services, get_calendars));
  router.add(Method::Get, "/v1/calendars/:calendar", auth::kByPath,
             loop_handler(services, answer_calendar));
  router.add(Method::Put, "/v1/calendars/:calendar", auth::kByPath,
             worker_handler(services, set_calendar));
  router.add(Method::Delete, "/v1/calendars/:calendar", auth::kByPath,
             loop_handler(services, delete_calendar));
}

}  // namespace dkron::api
