// /v1/silences.
#include <algorithm>

#include "core/state/alerts/alert_rows.h"
#include "domain/alerts/silence.h"
#include "lib/base/text/json_writer.h"
#include "lib/base/text/lists.h"
#include "lib/base/text/numbers.h"
#include "roles/api/alerts/routes.h"
#include "roles/api/json_fields.h"
#include "roles/api/warnings.h"
#include "roles/leader/sample_sender.h"

namespace dkron::api {
namespace {

constexpr std::size_t kSilenceBodyLimitBytes = 32'768;

std::string silence_json(const store::Silence& silence) {
  const auto time = [](std::int64_t ns) { return Instant::from_unix_nanos(ns).floor_seconds(); };
  auto json = JsonWriter::object();
  json.field("id", std::to_string(silence.id())).field("jobs", silence.jobs());
  json.field("cluster", silence.has_cluster()).field("reason", silence.reason());
  json.field("since", time(silence.since_ns())).field("until", time(silence.until_ns()));
  return json.field("by", silence.by()).take();
}

Result<alerts::JobSelector> jobs_of(const store::Silence& silence) {
  return alerts::JobSelector::parse({silence.jobs().begin(), silence.jobs().end()});
}

Result<void> check_may_silence(const auth::Grant& grant, const store::Silence& silence) {
  const auth::Action cluster{auth::kByPath, auth::bit(auth::Verb::Create), "/v1/silences/cluster"};
  if (silence.has_cluster()) DK_TRY(auth::authorize(grant.shared_principal(), cluster));
  DK_ASSIGN(const auto jobs, jobs_of(silence));
  return jobs.check_allowed(grant, auth::Capability::Toggle);
}

// A team must learn of a silence for all jobs, because that includes its own.
bool may_see_silence(const auth::Grant& grant, const store::Silence& silence) {
  const auto jobs = jobs_of(silence);
  return jobs && (jobs->matches_all() || jobs->check_allowed(grant, auth::Capability::Read));
}

Result<store::Silence> read_silence_request(const net::Request& request) {
  DK_ASSIGN(const auto fields,
            read_body_fields(request, {"jobs", "cluster", "duration", "reason"}));
  store::Silence silence;
  if (const auto jobs = fields.find("jobs"); jobs != fields.end()) {
    if (!jobs->second.is(codec::ValueKind::List)) return invalid("jobs must be a list of patterns");
    for (const codec::JsonEntry entry : jobs->second) {
      if (!entry.value.is(codec::ValueKind::String))
        return invalid("jobs must be a list of patterns");
      silence.add_jobs(entry.value.text());
    }
  }
  DK_ASSIGN(const bool has_cluster, bool_field(fields, "cluster"));
  silence.set_has_cluster(has_cluster);
  DK_ASSIGN(*silence.mutable_reason(), string_field(fields, "reason"));
  DK_ASSIGN(const auto duration, string_field(fields, "duration"));
  const auto length = parse_duration(duration);
  if (!length) return invalid(R"(duration must be set, as in "2h")");
  silence.set_length_ns(length->count());
  DK_TRY(alerts::validate_silence(silence));
  return silence;
}

Reply get_silences(const Services& services, const ExchangePtr& exchange) {
  DK_ASSIGN(const auto stored,
            state::read_message<store::Silences>(services.store.reader(), state::kSilencesKey));
  auto json = JsonWriter::array();
  for (const store::Silence& silence : stored.list()) {
    if (alerts::is_in_force(silence, services.clock.wall()) &&
        may_see_silence(exchange->grant(), silence))
      json.value(RawJson{silence_json(silence)});
  }
  return Response::json(200, json.take());
}

Reply post_silence(const Services& services, const ExchangePtr& exchange) {
  DK_ASSIGN(const auto silence, read_silence_request(exchange->request()));
  DK_TRY(check_may_silence(exchange->grant(), silence));
  exchange->audit().detail = joined(silence.jobs()) + (silence.has_cluster() ? " (cluster)" : "") +
                             " for " + format_duration(Duration(silence.length_ns())) + ": " +
                             silence.reason();
  const auto respond = [&services, exchange](const store::Silence& stored) {
    if (services.samples != nullptr &&
        notify::has_destinations(services.samples->router()->settings()))
      add_warning_header(exchange,
                         {"the webhooks and emails of the servers' settings are not silenced"});
    return Response::json(200, silence_json(stored));
  };
  return on_loop(services, exchange, [&services, exchange, silence, respond] {
    return submit_and_respond<store::Silence>(services, exchange, state::Kind::AddSilence, silence,
                                              respond);
  });
}

Reply delete_silence(const Services& services, const ExchangePtr& exchange) {
  store::DeleteSilenceCommand command;
  command.set_id(whole_number<std::uint64_t>(exchange->parameter(0)).value_or(0));
  DK_ASSIGN(const auto stored,
            state::read_message<store::Silences>(services.store.reader(), state::kSilencesKey));
  const auto found = std::ranges::find(stored.list(), command.id(), &store::Silence::id);
  if (found == stored.list().end() || !may_see_silence(exchange->grant(), *found)) {
    return retry_if_missing(services, exchange,
                            {ErrorCode::NotFound, "silence not found; see `dkron notify silences`"},
                            worker_handler(services, delete_silence));
  }
  DK_TRY(check_may_silence(exchange->grant(), *found));
  return on_loop(services, exchange, [&services, exchange, command] {
    return submit_and_respond<store::Silence>(services, exchange, state::Kind::DeleteSilence,
                                              command, [](const auto&) { return empty_object(); });
  });
}

}  // namespace

void add_silence_routes(Router& router, const Services& services) {
  constexpr auth::Rule kTogglesJobs = auth::on_some_jobs(auth::Capability::Toggle);
  router.add(net::Method::Get, "/v1/silences", auth::on_some_jobs(auth::Capability::Read),
             worker_handler(services, get_silences));
  router.add(net::Method::Post, "/v1/silences", kTogglesJobs,
             worker_handler(services, post_silence), {.body_limit_bytes = kSilenceBodyLimitBytes});
  router.add(net::Method::Delete, "/v1/silences/:silence", kTogglesJobs,
             worker_handler(services, delete_silence));
}

}  // namespace dkron::api
