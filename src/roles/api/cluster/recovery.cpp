// What this server holds, for `dkron recover plan`, and the recoveries that the state went through.
//
// Both answer without a leader. The original has neither.
#include "coordination/recover/full_report.h"
#include "coordination/recover/report.h"
#include "core/state/views.h"
#include "domain/model/jobs/job_json.h"
#include "domain/model/rows.h"
#include "roles/api/api.h"

namespace dkron::api {
namespace {

template <class Names>
void append_names(std::string* body, std::string_view name, const Names& names) {
  *body += ",\"" + std::string(name) + "\":[";
  for (const std::string& one : names) {
    if (body->back() != '[') *body += ',';
    model::append_json_string(body, one);
  }
  *body += ']';
}

void append_recovery(std::string* body, const store::Recovery& recovery) {
  *body += '{';
  model::append_json_member(body, "at", format_rfc3339(model::get_time(recovery.at())));
  model::append_json_member(body, "way", recovery.way());
  model::append_json_member(body, "by", recovery.by());
  model::append_json_member(body, "node", recovery.node());
  model::append_json_member(body, "epoch", std::to_string(recovery.epoch()));
  const std::pair<const char*, std::uint64_t> numbers[] = {
      {"last_term", recovery.last_term()},
      {"last_index", recovery.last_index()},
      {"certain_index", recovery.certain_index()},
      {"kept_index", recovery.kept_index()}};
  for (const auto& [name, number] : numbers) {
    *body += ",\"" + std::string(name) + "\":" + std::to_string(number);
  }
  append_names(body, "old_voters", recovery.old_voters());
  append_names(body, "new_voters", recovery.new_voters());
  model::append_json_member(body, "text", state::describe(recovery));
  *body += '}';
}

}  // namespace

void Api::add_recovery_routes() {
  router_.add(net::Method::Get, "/v1/recovery/report", auth::kAdmin,
              [this](const ExchangePtr& exchange) {
                on_worker(exchange, [this, has_leader = !services_.status.health().leader.empty()](
                                        const ExchangePtr& e) {
                  auto found = recover::report_on_server(services_.store, services_.data_directory,
                                                         services_.clock.wall());
                  if (!found) return e->error(found.error());
                  found->has_leader = has_leader;
                  e->json(200, recover::to_json(*found));
                });
              });

  router_.add(net::Method::Get, "/v1/recoveries", auth::kByPath,
              [this](const ExchangePtr& exchange) {
                on_worker(exchange, [this](const ExchangePtr& e) {
                  const auto recoveries = state::read_recoveries(services_.store.reader());
                  if (!recoveries) return e->error(recoveries.error());
                  std::string body = "[";
                  for (const store::Recovery& recovery : recoveries->list()) {
                    if (body.back() != '[') body += ',';
                    append_recovery(&body, recovery);
                  }
                  e->json(200, body + "]");
                });
              });
}

}  // namespace dkron::api
