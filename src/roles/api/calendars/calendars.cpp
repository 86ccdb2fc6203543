// Calendars: named lists of dates, for the schedules of jobs.
//
// Dkron differs: the original has no such thing.
#include "core/state/calendars/calendars.h"
#include "domain/model/calendars/calendar.h"
#include "domain/model/jobs/job_json.h"
#include "domain/model/rows.h"
#include "roles/api/api.h"
#include "roles/api/warnings.h"
#include "roles/api/write_options.h"

namespace dkron::api {
namespace {

void append_calendar(std::string* out, const std::string& name, const store::Calendar& calendar) {
  *out += "{\"name\":";
  model::append_json_string(out, name);
  *out += ',';
  model::append_calendar_fields(out, state::get_days(calendar), state::get_recurrence(calendar));
  *out += ",\"jobs\":" + std::to_string(calendar.jobs()) + ",\"changed_at\":\"" +
          format_rfc3339(model::get_time(calendar.changed_at())) + "\",\"changed_by\":";
  model::append_json_string(out, calendar.changed_by());
  *out += '}';
}

}  // namespace

void Api::answer_calendar(const ExchangePtr& exchange) {
  on_worker(exchange, [this](const ExchangePtr& e) {
    const std::string& name = e->parameter(0);
    const auto calendar = state::find_calendar(services_.store.reader(), name);
    if (!calendar) return e->error(calendar.error());
    if (!*calendar) return e->error(404, "calendar " + name + " not found");
    std::string body;
    append_calendar(&body, name, **calendar);
    e->json(200, std::move(body));
  });
}

void Api::set_calendar(const ExchangePtr& exchange) {
  auto calendar = model::parse_calendar(exchange->request().body, services_.clock.wall());
  if (!calendar) return exchange->error(calendar.error());
  state::Write write = state::to_write({exchange->parameter(0), std::move(calendar->days),
                                        caller_of(*exchange), calendar->recurrence});
  write.options.proof = exchange->grant().principal().proof;
  services_.loop.post([this, exchange, write, warnings = std::move(calendar->warnings)] {
    services_.control.submit(write, [this, exchange, warnings](const Result<std::string>& done) {
      if (!done) return exchange->error(done.error());
      add_warning_header(exchange, warnings);
      answer_calendar(exchange);
    });
  });
}

void Api::add_calendar_routes() {
  using net::Method;
  router_.add(Method::Get, "/v1/calendars", auth::kByPath, [this](const ExchangePtr& exchange) {
    on_worker(exchange, [this](const ExchangePtr& e) {
      std::string body = "[";
      const auto visited =
          state::visit_calendars(services_.store.reader(),
                                 [&body](const std::string& name, const store::Calendar& calendar) {
                                   if (body.size() > 1) body += ',';
                                   append_calendar(&body, name, calendar);
                                 });
      if (!visited) return e->error(visited.error());
      e->json(200, body + ']');
    });
  });
  router_.add(Method::Get, "/v1/calendars/:calendar", auth::kByPath,
              [this](const ExchangePtr& exchange) { answer_calendar(exchange); });
  router_.add(Method::Put, "/v1/calendars/:calendar", auth::kByPath,
              [this](const ExchangePtr& exchange) {
                on_worker(exchange, [this](const ExchangePtr& e) { set_calendar(e); });
              });
  router_.add(Method::Delete, "/v1/calendars/:calendar", auth::kByPath,
              [this](const ExchangePtr& exchange) {
                state::Write write = state::to_write({exchange->parameter(0), std::nullopt});
                write.options.proof = exchange->grant().principal().proof;
                services_.control.submit(std::move(write),
                                         [exchange](const Result<std::string>& done) {
                                           if (!done) return exchange->error(done.error());
                                           exchange->json(200, "{}");
                                         });
              });
}

}  // namespace dkron::api
