// /v1/destinations and /v1/incidents. An address is encrypted here, so it reaches neither another
// server nor the log in plain text.
#include <algorithm>
#include <utility>

#include "core/state/alerts/alert_rows.h"
#include "core/state/command_table.h"
#include "core/state/views.h"
#include "domain/model/rows.h"
#include "domain/secrets/vault.h"
#include "extensions/notify/router.h"
#include "roles/api/alerts/destination_change.h"
#include "roles/api/alerts/routes.h"
#include "roles/api/jobs/dry_run.h"
#include "roles/api/warnings.h"

namespace dkron::api {
namespace {

constexpr std::size_t kDestinationBodyLimitBytes = 65'536;

// The JSON object is left open for further fields.
Result<JsonWriter> destination_json(const store::Reader& reader, const store::Destination& row) {
  DK_ASSIGN(const auto parsed, alerts::Destination::parse(row));
  DK_ASSIGN(const auto open, state::count_rows(reader, state::incidents_of(row.name())));
  auto json = JsonWriter::object();
  alerts::write_settings(json, row);
  json.field("target", row.target()).field("sends", parsed.describe());
  json.field("encrypted", row.has_sealed_address()).field("open_incidents", open);
  json.field("changed_at", model::get_time(row.changed_at())).field("changed_by", row.changed_by());
  return json;
}

Result<store::Destination> require_destination(const store::Reader& reader,
                                               const std::string& name) {
  DK_ASSIGN(auto row,
            state::find_message<store::Destination>(reader, state::destination_key(name)));
  if (!row) return fail(ErrorCode::NotFound, "destination " + name + " not found");
  return std::move(*row);
}

Reply get_destinations(const Services& services, const ExchangePtr& exchange) {
  const auto reader = services.store.snapshot();
  DK_ASSIGN(const auto all, state::list_destinations(*reader));
  auto json = JsonWriter::array();
  for (const alerts::Destination& one : all) {
    if (!may_read_destination(exchange->grant(), one.name())) continue;
    DK_ASSIGN(auto entry, destination_json(*reader, one.row()));
    json.value(RawJson{entry.take()});
  }
  return Response::json(200, json.take());
}

Reply get_destination(const Services& services, const ExchangePtr& exchange) {
  DK_ASSIGN(const auto row, require_destination(services.store.reader(), exchange->parameter(0)));
  DK_ASSIGN(auto json, destination_json(services.store.reader(), row));
  return Response::json(200, json.take());
}

Result<DestinationKeys> destination_keys(const Services& services) {
  if (services.vault == nullptr)
    return fail(ErrorCode::Unavailable,
                "destinations cannot be changed until this server has recovered");
  const bool has_key = services.vault->is_witness() || !services.vault->table().empty();
  return DestinationKeys{services.vault->keys(),
                         has_key ? services.vault->check_has_key() : Result<void>()};
}

// Continues on the main loop. The stored row must include what the caller has just saved elsewhere.
template <class Next>
Reply with_destination_change(const Services& services, const ExchangePtr& exchange, Next next) {
  DK_ASSIGN(auto keys, destination_keys(services));
  const auto plan = [&services, keys = std::move(keys), next](const ExchangePtr& e) -> Reply {
    DK_ASSIGN(auto request, alerts::parse_destination(e->parameter(0), e->request().body));
    DK_ASSIGN(auto change, plan_destination_change(*services.store.snapshot(), e->grant(), keys,
                                                   std::move(request)));
    return on_loop(services, e, [next, change = std::move(change)] { return next(change); });
  };
  return after_catch_up(services, exchange, [&services, exchange, plan] {
    return on_worker(services, exchange, plan);
  });
}

Reply save_destination(const Services& services, const ExchangePtr& exchange,
                       const DestinationChange& change) {
  const store::Destination& row = change.command.destination();
  exchange->audit().detail = row.format() + " at " + row.target() +
                             (change.changes_address ? ", new address" : "") + "; sends " +
                             alerts::Destination::parse(row).value().describe();
  const auto respond = [&services, exchange, change](const store::Destination& stored) {
    // The write is committed, so busy workers must not turn it into an error.
    return compute(
        services, exchange, true,
        [&services, stored] { return destination_json(services.store.reader(), stored); },
        [exchange, change](Result<JsonWriter> json) -> Reply {
          DK_TRY(json);
          add_warning_header(exchange, change.warnings);
          return Response::json(200,
                                json->field_if_set("generated_key", change.generated_key).take());
        });
  };
  return submit_and_respond<store::Destination>(services, exchange, state::Kind::SetDestination,
                                                change.command, respond);
}

Reply put_destination(const Services& services, const ExchangePtr& exchange) {
  return with_destination_change(services, exchange,
                                 std::bind_front(save_destination, std::cref(services), exchange));
}

Reply try_put_destination(const Services& services, const ExchangePtr& exchange) {
  DK_TRY(authorize_as(exchange, destination_action(auth::Verb::Update, exchange->parameter(0))));
  return with_destination_change(
      services, exchange, [&services](const DestinationChange& change) -> Reply {
        DK_TRY(answer_dry_run(services, state::requirement_of(state::Kind::SetDestination), {}));
        auto json = JsonWriter::object();
        std::vector<std::string> warnings = change.warnings;
        // The real response has the new secret itself.
        if (change.replaces_key)
          warnings.emplace_back(
              "its new address gets a new signing secret; to keep the old one, give it as the key");
        json.field("warnings", warnings).field("changes_address", change.changes_address);
        return Response::json(200, json.take());
      });
}

Result<std::vector<std::string>> warn_of_deletion(const store::Reader& reader,
                                                  const std::string& name) {
  DK_ASSIGN(const auto open, state::count_rows(reader, state::incidents_of(name)));
  std::size_t naming = 0;
  DK_TRY(state::scan_prefix<store::JobDefinition>(
      reader, "j/", [&](std::string_view, const auto& job) {
        naming += std::ranges::contains(job.notify(), name) ? 1U : 0U;
        return true;
      }));
  std::vector<std::string> warnings;
  if (open > 0)
    warnings.push_back("its open incidents (" + std::to_string(open) +
                       ") are not resolved at the receiver");
  if (naming > 0)
    warnings.push_back("jobs that name it in notify (" + std::to_string(naming) +
                       ") no longer reach it");
  return warnings;
}

Reply delete_destination(const Services& services, const ExchangePtr& exchange) {
  store::DeleteDestinationCommand command;
  command.set_name(exchange->parameter(0));
  if (!alerts::check_destination_name(command.name()))
    return fail(ErrorCode::NotFound, "destination not found");
  DK_ASSIGN(const auto warnings, warn_of_deletion(services.store.reader(), command.name()));
  return on_loop(services, exchange, [&services, exchange, command, warnings] {
    return submit_and_respond<store::Destination>(services, exchange,
                                                  state::Kind::DeleteDestination, command,
                                                  [exchange, warnings](const auto&) {
                                                    add_warning_header(exchange, warnings);
                                                    return empty_object();
                                                  });
  });
}

// A title can quote any job that its destination gets, so it takes what saving that one would.
bool may_read_incidents(const Exchange& exchange, const alerts::Destination& destination) {
  return may_read_destination(exchange.grant(), destination.name()) &&
         destination.jobs().check_allowed(exchange.grant(), auth::Capability::Logs).has_value();
}

Reply get_incidents(const Services& services, const ExchangePtr& exchange) {
  const auto reader = services.store.snapshot();
  DK_ASSIGN(auto destinations, state::list_destinations(*reader));
  std::erase_if(destinations, [&](const auto& one) { return !may_read_incidents(*exchange, one); });
  DK_ASSIGN(auto incidents, state::list_incidents(*reader));
  std::ranges::stable_sort(incidents, {}, &store::Incident::since_ns);
  const auto time = [](std::int64_t ns) { return Instant::from_unix_nanos(ns).floor_seconds(); };
  auto json = JsonWriter::array();
  for (const store::Incident& one : incidents) {
    if (find_destination(destinations, one.destination()) == nullptr ||
        (!one.job().empty() && !exchange->grant().allows(auth::Capability::Logs, one.job())))
      continue;
    json.begin_object()
        .field("destination", one.destination())
        .field("key", notify::shown_key_of(one));
    json.field("severity", to_string(static_cast<alerts::Severity>(one.severity())));
    json.field("title", one.title()).field_if_set("job", one.job());
    json.field("since", time(one.since_ns()))
        .field("last_message_at", time(one.sent_at_ns()))
        .end();
  }
  return Response::json(200, json.take());
}

}  // namespace

void add_destination_routes(Router& router, const Services& services) {
  using net::Method;
  const std::string one = "/v1/destinations/:destination";
  router.add(Method::Get, "/v1/destinations", auth::kAuthenticated,
             worker_handler(services, get_destinations));
  router.add(Method::Get, one, auth::kByPath, worker_handler(services, get_destination));
  router.add(Method::Put, one, auth::kByPath, loop_handler(services, put_destination),
             {.body_limit_bytes = kDestinationBodyLimitBytes});
  router.add(Method::Put, "/v1/dry-run/destinations/:destination", auth::kAuthenticated,
             loop_handler(services, try_put_destination),
             {.body_limit_bytes = kDestinationBodyLimitBytes, .audit_kind = auth::AuditKind::Read});
  router.add(Method::Delete, one, auth::kByPath, worker_handler(services, delete_destination));
  router.add(Method::Get, "/v1/incidents", auth::kAuthenticated,
             worker_handler(services, get_incidents));
}

}  // namespace dkron::api
