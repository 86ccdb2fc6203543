// PUT and DELETE /v1/jobs/:job/hold.
#include <string>

#include "domain/model/rows.h"
#include "lib/base/error_detail.h"
#include "lib/base/text/saved_text.h"
#include "lib/base/try.h"
#include "roles/api/jobs/routes.h"
#include "roles/api/json_fields.h"

namespace dkron::api {
namespace {

Result<store::HoldJobCommand> read_hold_command(Exchange& exchange) {
  if (find_invalid_utf8(exchange.parameter(0))) return fail(ErrorCode::NotFound, "job not found");
  store::HoldJobCommand command;
  command.set_name(exchange.parameter(0));
  if (exchange.request().method == net::Method::Delete) return command;
  DK_ASSIGN(const auto fields, read_json_fields(exchange.request().body, {"reason", "until"}));
  DK_ASSIGN(const auto reason, string_field(fields, "reason"));
  DK_ASSIGN(const auto until, string_field(fields, "until"));
  if (find_invalid_utf8(reason + until)) return invalid("the body must be valid UTF-8");
  command.mutable_hold()->set_reason(reason);
  exchange.audit().detail = (until.empty() ? "" : "until " + until + ": ") + reason;
  if (until.empty()) return command;
  const auto end = parse_rfc3339(until);
  if (!end)
    return fail(ErrorCode::InvalidArgument, "until must be a time such as 2026-01-02T03:04:05Z",
                ErrorDetail::InvalidTime);
  model::set_time(command.mutable_hold()->mutable_until(), *end);
  return command;
}

Reply change_hold(const Services& services, const ExchangePtr& exchange) {
  DK_ASSIGN(const auto command, read_hold_command(*exchange));
  return submit_and_respond<store::JobState::Hold>(
      services, exchange, state::Kind::HoldJob, command, [&services, exchange](const auto&) {
        return answer_job(services, exchange, 200, exchange->parameter(0));
      });
}

}  // namespace

void add_hold_routes(Router& router, const Services& services) {
  for (const net::Method method : {net::Method::Put, net::Method::Delete}) {
    router.add(method, "/v1/jobs/:job/hold", auth::on_job(auth::Capability::Toggle),
               loop_handler(services, change_hold), {.body_limit_bytes = 4'096});
  }
}

}  // namespace dkron::api
