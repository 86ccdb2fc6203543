// The routes that send sample notifications.
#include <string>
#include <utility>
#include <vector>

#include "core/state/views.h"
#include "domain/model/mail_addresses.h"
#include "lib/base/text/json_writer.h"
#include "lib/base/try.h"
#include "roles/api/jobs/routes.h"
#include "roles/api/json_fields.h"
#include "roles/leader/sample_sender.h"

namespace dkron::api {
namespace {

constexpr std::size_t kSampleBodyLimitBytes = 4'096;

// A job can name any URL, so the body would let a team read whatever the server can reach.
std::string without_response_body(const std::string& response) {
  const std::size_t status = response.find("status ");
  return response.substr(0, status == response.npos ? status : response.find(':', status));
}

Reply send_samples(const Services& services, const ExchangePtr& exchange, model::Job job) {
  if (services.samples == nullptr)
    return fail(ErrorCode::Unavailable, "this server is being recovered");
  const bool is_admin =
      auth::authorize(exchange->grant().shared_principal(), {auth::kAdmin}).has_value();
  const auto respond = [is_admin](const std::vector<leader::SampleResult>& results) {
    auto json = JsonWriter::array();
    for (const leader::SampleResult& one : results) {
      const std::string response = is_admin ? one.response : without_response_body(one.response);
      json.begin_object().field("destination", one.destination).field("target", one.target);
      json.field("ok", one.is_ok).field("response", response).end();
    }
    return Response::json(200, json.take());
  };
  if (!services.samples->try_send(std::move(job), on_result(exchange, respond)))
    return fail(ErrorCode::RateLimited,
                "other notification tests are in progress; try again shortly");
  return Response::later();
}

Reply test_server_notifications(const Services& services, const ExchangePtr& exchange) {
  if (exchange->request().body.size() > kSampleBodyLimitBytes)
    return fail(ErrorCode::TooLarge, "the body is larger than 4 KiB");
  DK_ASSIGN(const auto fields, read_json_fields(exchange->request().body, {"email"}));
  DK_ASSIGN(const auto email, string_field(fields, "email"));
  if (!model::parse_mail_addresses(email).invalid.empty())
    return invalid("email must be a list of addresses, separated by commas");
  model::Job job;
  job.name = "dkron-test";
  job.owner_email = email;
  return send_samples(services, exchange, std::move(job));
}

Reply test_job_notifications(const Services& services, const ExchangePtr& exchange) {
  auto job = state::require_job(services.store.reader(), exchange->parameter(0));
  if (!job) {
    return retry_if_missing(services, exchange, job.error(),
                            worker_handler(services, test_job_notifications));
  }
  return on_loop(services, exchange, [&services, exchange, job = std::move(*job)] {
    return send_samples(services, exchange, job);
  });
}

}  // namespace

void add_notification_routes(Router& router, const Services& services) {
  router.add(net::Method::Post, "/v1/notifications/test", auth::kAdmin,
             loop_handler(services, test_server_notifications));
  router.add(net::Method::Post, "/v1/jobs/:job/notifications/test",
             auth::on_job(auth::Capability::Write),
             worker_handler(services, test_job_notifications));
}

}  // namespace dkron::api
