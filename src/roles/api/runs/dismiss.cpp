// POST /v1/jobs/:job/dismiss: records that times which may have run are not to be caught up.
#include <string>

#include "domain/model/rows.h"
#include "lib/base/error_detail.h"
#include "lib/base/text/go_text.h"
#include "lib/base/text/json_writer.h"
#include "lib/base/try.h"
#include "reports.pb.h"
#include "roles/api/json_fields.h"
#include "roles/api/routes.h"

namespace dkron::api {
namespace {

constexpr std::size_t kDismissBodyLimitBytes = 1'024;

Result<void> read_dismiss_bound(const JsonFields& fields, const std::string& name,
                                store::Time* bound) {
  DK_ASSIGN(const auto text, string_field(fields, name));
  const auto time = parse_rfc3339(text);
  if (!time)
    return fail(ErrorCode::InvalidArgument, name + " must be a time such as 2026-01-02T03:04:05Z",
                ErrorDetail::InvalidTime);
  model::set_time(bound, *time);
  return {};
}

Result<store::DismissTimesCommand> read_dismissal(const net::Request& request) {
  for (const net::QueryParameter& parameter : request.query) {
    if (parameter.name != "by" && parameter.name != "pretty")
      return invalid("unknown parameter " + go::quote(parameter.name) + "; use the JSON body");
  }
  DK_ASSIGN(const auto fields, read_json_fields(request.body, {"from", "to"}));
  store::DismissTimesCommand command;
  DK_TRY(read_dismiss_bound(fields, "from", command.mutable_from()));
  DK_TRY(read_dismiss_bound(fields, "to", command.mutable_to()));
  return command;
}

Reply dismiss_times(const Services& services, const ExchangePtr& exchange) {
  DK_ASSIGN(auto command, read_dismissal(exchange->request()));
  command.set_name(exchange->parameter(0));
  exchange->audit().detail = "from " + format_rfc3339(model::get_time(command.from())) + " to " +
                             format_rfc3339(model::get_time(command.to()));
  return submit_and_respond<store::DismissTimesAnswer>(
      services, exchange, state::Kind::DismissTimes, command, [exchange](const auto& answer) {
        exchange->audit().set_changed(answer.count() > 0);
        auto json = JsonWriter::object();
        json.field("dismissed", answer.count());
        json.field("job", exchange->parameter(0));
        return Response::json(200, json.take());
      });
}

}  // namespace

void add_dismiss_route(Router& router, const Services& services) {
  router.add(net::Method::Post, "/v1/jobs/:job/dismiss", auth::on_job(auth::Capability::Run),
             loop_handler(services, dismiss_times), {.body_limit_bytes = kDismissBodyLimitBytes});
}

}  // namespace dkron::api
