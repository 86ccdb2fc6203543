// GET /v1/audit.
#include <algorithm>
#include <charconv>
#include <span>

#include "core/state/access/audit_rows.h"
#include "lib/base/error_detail.h"
#include "lib/base/text/go_text.h"
#include "lib/base/text/json_writer.h"
#include "lib/base/text/lists.h"
#include "lib/base/try.h"
#include "roles/api/access/routes.h"
#include "roles/api/warnings.h"

namespace dkron::api {
namespace {

constexpr std::size_t kAuditPageLimit = 10'000;

// -1 if the parameter is absent.
Result<int> read_audit_choice(const Exchange& exchange, const std::string& name,
                              std::span<const std::string_view> choices) {
  if (exchange.query(name).empty()) return -1;
  const auto found = std::ranges::find(choices, exchange.query(name));
  if (found != choices.end()) return static_cast<int>(found - choices.begin());
  return invalid(name + " must be one of " + joined(choices));
}

Result<Instant> read_audit_time(const Exchange& exchange, const std::string& name, Instant now) {
  const std::string_view text = exchange.query(name);
  if (text.empty()) return Instant();
  if (const auto age = parse_duration(text); age && *age >= Duration(0)) return now - *age;
  if (auto time = parse_rfc3339(text)) return time;
  return fail(ErrorCode::InvalidArgument,
              name + " must be a time such as 2026-01-02T03:04:05Z, or an age such as 24h",
              ErrorDetail::InvalidTime);
}

Result<state::AuditQuery> read_audit_query(const Exchange& exchange, Instant now) {
  static constexpr auto kParameters = std::to_array<std::string_view>(
      {"limit", "since", "until", "kind", "result", "caller", "target", "pretty", "consistent"});
  for (const net::QueryParameter& parameter : exchange.request().query) {
    if (std::ranges::contains(kParameters, parameter.name)) continue;
    return invalid("unknown parameter " + go::quote(parameter.name) +
                   "; use limit, since, until, kind, result, caller or target");
  }
  state::AuditQuery query;
  if (const std::string_view text = exchange.query("limit"); !text.empty()) {
    const auto [end, error] = std::from_chars(text.begin(), text.end(), query.limit);
    if (error != std::errc() || end != text.end() || query.limit - 1 >= kAuditPageLimit)
      return invalid("limit must be a number from 1 to 10000");
  }
  const auto since = read_audit_time(exchange, "since", now);
  const auto until = read_audit_time(exchange, "until", now);
  if (!since || !until) return fail(since ? until.error() : since.error());
  const auto kind = read_audit_choice(exchange, "kind", auth::kAuditKindNames);
  const auto result = read_audit_choice(exchange, "result", auth::kAuditOutcomeNames);
  if (!kind || !result) return fail(kind ? result.error() : kind.error());
  query.since = *since;
  query.until = *until;
  query.matches = [kind = *kind, result = *result, caller = std::string(exchange.query("caller")),
                   target = std::string(exchange.query("target"))](const store::AuditRecord& one) {
    return (kind < 0 || one.kind() == kind) && (result < 0 || one.outcome() == result) &&
           (target.empty() || auth::is_about(one, target)) &&
           (one.caller().contains(caller) || one.accessor() == caller);
  };
  return query;
}

Reply list_audit_records(const Services& services, const auth::AuditLog& log,
                         const ExchangePtr& exchange, const state::AuditQuery& query) {
  if (!log.is_enabled())
    add_warning_header(exchange, {"audit-enabled is off, so this server records nothing"});
  return on_worker(services, exchange,
                   [&services, query, pending = log.pending()](const ExchangePtr&) -> Reply {
                     DK_ASSIGN(const auto records,
                               state::list_audit(*services.store.snapshot(), pending, query));
                     auto json = JsonWriter::array();
                     for (const store::AuditRecord& record : records)
                       json.value(RawJson{auth::audit_json(record)});
                     return Response::json(200, json.take());
                   });
}

}  // namespace

void add_audit_route(Router& router, const Services& services) {
  const auth::AuditLog& log = router.guard().access().audit;
  const auto handle = [&services, &log](const ExchangePtr& exchange) -> Reply {
    DK_ASSIGN(auto query, read_audit_query(*exchange, services.clock.wall()));
    // Records of earlier responses may still be on their way through the loop.
    return on_loop(services, exchange, [&services, &log, exchange, query = std::move(query)] {
      return list_audit_records(services, log, exchange, query);
    });
  };
  router.add(net::Method::Get, "/v1/audit", auth::kByPath, handle);
}

}  // namespace dkron::api
