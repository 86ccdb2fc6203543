// When a schedule would fire, before anybody saves it.
//
// Dkron differs: the original has no such thing.
#include <algorithm>
#include <cmath>

#include "core/state/calendars/calendars.h"
#include "core/state/definitions/cluster_defaults.h"
#include "domain/model/jobs/next_runs.h"
#include "lib/base/text/go_text.h"
#include "lib/base/text/json_writer.h"
#include "lib/base/text/lists.h"
#include "lib/base/try.h"
#include "roles/api/jobs/expected_load.h"
#include "roles/api/jobs/routes.h"

namespace dkron::api {
namespace {

constexpr std::int64_t kUsualCount = 10;
constexpr std::int64_t kCountLimit = 1'000;

std::string offset_text(std::int32_t seconds) {
  const std::string time = format_rfc3339(Instant::from_unix(0), seconds);
  return seconds == 0 ? "UTC" : "UTC" + time.substr(19);
}

// What becomes of a time that the clocks skip when they go forward at `change`; "" when nothing was
// due in it.
std::string describe_gap(model::Job job, const TimeZone& zone, Instant change) {
  job.last_instant = {};
  const auto next_with = [&job, change](const std::string& policy) {
    job.dst_policy = policy;
    const auto schedule = model::parse_schedule(job, TimeZone::local());
    return schedule ? model::next_activation(job, *schedule, change - nanoseconds(1)) : Instant();
  };
  const Instant as_set = next_with(job.dst_policy);
  const Instant without = next_with("skip");
  if (next_with("run_once_after_gap") == without) return "";
  const std::int32_t before = zone.to_civil(change - nanoseconds(1)).utc_offset_seconds;
  const std::int32_t after = zone.to_civil(change).utc_offset_seconds;
  const std::string from = format_rfc3339(change, before);
  const std::string until = format_rfc3339(change, after);
  return "on " + from.substr(0, 10) + " the clocks skip " + from.substr(11, 5) + " to " +
         until.substr(11, 5) + ", which includes a scheduled time: " +
         (as_set == without
              ? "the job does not run then"
              : "the job runs at " + format_rfc3339(as_set, after).substr(11, 5) + " instead");
}

// What becomes of `instant` if the clocks show its time twice; "" if they do not.
std::string describe_repetition(const model::Job& job, const cron::Schedule& schedule,
                                Instant instant) {
  const TimeZone& zone = schedule.zone();
  const Instant undelayed = instant - schedule.delay();
  const auto found = zone.from_civil(zone.to_civil(undelayed).civil);
  if (schedule.kind() != cron::Schedule::Kind::Fields || found.kind != TimeZone::Kind::Repeated)
    return "";
  const Instant second = found.after + schedule.delay();
  const bool runs_twice = schedule.next_after(second - nanoseconds(1)) == second;
  const bool has_choice = model::dst_policy_of(job) == "reference";
  const auto shown_by = [&zone, &found](Instant clock) {
    return format_rfc3339(found.transition, zone.to_civil(clock).utc_offset_seconds);
  };
  return "on " + shown_by(found.after).substr(0, 10) + " the times from " +
         shown_by(found.after).substr(11, 5) + " to " + shown_by(found.before).substr(11, 5) +
         " occur twice, which includes a scheduled time: " +
         (runs_twice ? "the job runs twice" : "the job runs only the first time") +
         (has_choice ? " (see dst_policy)" : "");
}

Reply preview(const Services& services, const ExchangePtr& exchange) {
  model::Job job;
  job.name = exchange->has_query("name") ? std::string(exchange->query("name")) : "preview";
  job.schedule = exchange->query("schedule");
  for (const net::QueryParameter& parameter : exchange->request().query) {
    if (parameter.name == "schedules") job.schedules.push_back(parameter.value);
  }
  job.timezone = exchange->query("timezone");
  job.dst_policy = exchange->query("dst_policy");
  const auto jitter = parse_duration(exchange->query("jitter"));
  if (exchange->has_query("jitter") && !jitter) return invalid("jitter: " + jitter.error().message);
  if (jitter) job.jitter = *jitter;
  job.only_on = split_nonempty(exchange->query("only_on"), ',');
  job.not_on = split_nonempty(exchange->query("not_on"), ',');
  job.on_closed = exchange->query("on_closed");
  DK_TRY(model::validate(job, TimeZone::local()));
  const store::Reader& reader = services.store.reader();
  DK_ASSIGN(const auto cluster, state::read_cluster_defaults(reader, TimeZone::local()));
  model::settle_defaults(cluster, nullptr, model::JobOrigin::Request, &job);
  for (const auto* names : {&job.only_on, &job.not_on}) {
    for (const std::string& name : *names) {
      DK_ASSIGN(const auto calendar, state::find_calendar(reader, name));
      if (!calendar) return fail(ErrorCode::NotFound, "calendar " + name + " not found");
    }
  }
  DK_TRY(state::read_days(reader, &job));
  DK_ASSIGN(const auto schedule, model::parse_schedule(job, TimeZone::local()));
  const TimeZone& zone = schedule.zone();
  const auto wanted = go::parse_int(exchange->query("count")).value_or(kUsualCount);
  std::vector<std::string> next;
  std::vector<std::string> notes = schedule.warnings();
  Instant last = services.clock.wall();
  std::int32_t offset = zone.to_civil(last).utc_offset_seconds;
  for (std::int64_t i = 0; i < std::clamp<std::int64_t>(wanted, 1, kCountLimit); ++i) {
    const Instant instant = model::next_activation(job, schedule, last);
    if (instant.is_zero() || instant <= last) break;
    const std::int32_t now = zone.to_civil(instant).utc_offset_seconds;
    next.push_back(format_rfc3339(instant, now));
    std::string twice = describe_repetition(job, schedule, instant);
    if (!twice.empty() && std::ranges::find(notes, twice) == notes.end())
      notes.push_back(std::move(twice));
    if (std::exchange(offset, now) != now) {
      Instant change;
      const bool is_found = zone.next_transition(last, &change) && change <= instant;
      std::string gap = is_found ? describe_gap(job, zone, change) : "";
      if (!gap.empty()) notes.push_back(std::move(gap));
      notes.push_back("the clocks change before " + next.back() + "; the new UTC offset is " +
                      offset_text(now));
    }
    last = instant;
    job.last_instant = instant;
  }
  if (next.empty())
    notes.emplace_back("the schedule has no future times, so the job does not run automatically");
  auto json = JsonWriter::object();
  json.field("next", next).field("notes", notes);
  if (!next.empty()) json.field("missed_run_window", model::default_missed_window(job));
  if (go::parse_bool(exchange->query("load")).value_or(false)) {
    DK_ASSIGN(const auto load, expected_load(reader, services.index, services.clock.wall()));
    json.field("load_from", load.from).key("load").begin_array();
    for (const double runs : load.runs) json.value(std::lround(runs));
  }
  return Response::json(200, json.take());
}

}  // namespace

void add_preview_routes(Router& router, const Services& services) {
  router.add(net::Method::Get, "/v1/schedule/preview", auth::on_some_jobs(auth::Capability::Read),
             worker_handler(services, preview));
}

}  // namespace dkron::api
