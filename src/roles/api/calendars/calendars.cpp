// Calendars: named lists of dates, for the schedules of jobs.
//
// Dkron differs: the original has no such thing.
#include "core/state/calendars/calendars.h"
#include "domain/model/calendars/calendar.h"
#include "domain/model/rows.h"
#include "lib/base/text/json_writer.h"
#include "roles/api/routes.h"
#include "roles/api/warnings.h"

namespace dkron::api {
namespace {

std::string calendar_json(const std::string& name, const store::Calendar& calendar) {
  auto json = JsonWriter::object();
  json.field("name", name);
  model::write_calendar_fields(json, state::get_days(calendar), state::get_recurrence(calendar));
  json.field("jobs", calendar.jobs()).field("changed_at", model::get_time(calendar.changed_at()));
  return json.field("changed_by", calendar.changed_by()).take();
}

void answer_calendar(const Services& services, const ExchangePtr& exchange) {
  on_worker(services, exchange, [&services](const ExchangePtr& e) {
    const std::string& name = e->parameter(0);
    const auto calendar = state::find_calendar(services.store.reader(), name);
    if (!calendar) return e->error(calendar.error());
    if (!*calendar) return e->error(404, "calendar " + name + " not found");
    e->json(200, calendar_json(name, **calendar));
  });
}

void set_calendar(const Services& services, const ExchangePtr& exchange) {
  auto calendar = model::parse_calendar(exchange->request().body, services.clock.wall());
  if (!calendar) return exchange->error(calendar.error());
  state::Write write = state::to_write({exchange->parameter(0), std::move(calendar->days),
                                        caller_of(*exchange), calendar->recurrence});
  write.options.proof = exchange->grant().principal().proof;
  services.loop.post([&services, exchange, write, warnings = std::move(calendar->warnings)] {
    services.control.submit(write,
                            [&services, exchange, warnings](const Result<std::string>& done) {
                              if (!done) return exchange->error(done.error());
                              add_warning_header(exchange, warnings);
                              answer_calendar(services, exchange);
                            });
  });
}

void get_calendars(const Services& services, const ExchangePtr& exchange) {
  auto json = JsonWriter::array();
  const auto visited = state::visit_calendars(
      services.store.reader(), [&json](const std::string& name, const store::Calendar& calendar) {
        json.value(RawJson{calendar_json(name, calendar)});
      });
  if (!visited) return exchange->error(visited.error());
  exchange->json(200, json.take());
}

void delete_calendar(const Services& services, const ExchangePtr& exchange) {
  state::Write write = state::to_write({exchange->parameter(0), std::nullopt});
  write.options.proof = exchange->grant().principal().proof;
  services.control.submit(std::move(write), [exchange](const Result<std::string>& done) {
    if (!done) return exchange->error(done.error());
    exchange->json(200, "{}");
  });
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
