// The routes that send sample notifications.
#include <boost/json.hpp>
#include <string>
#include <utility>
#include <vector>

#include "domain/model/mail_addresses.h"
#include "domain/model/unicode.h"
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

void send_samples(const Services& services, const ExchangePtr& exchange, model::Job job) {
  if (services.samples == nullptr) return exchange->error(503, "this server is being recovered");
  const bool is_admin =
      auth::authorize(exchange->grant().shared_principal(), {auth::kAdmin}).has_value();
  const auto respond = [exchange, is_admin](const std::vector<leader::SampleResult>& results) {
    boost::json::array all;
    for (const leader::SampleResult& one : results) {
      const std::string response = is_admin ? one.response : without_response_body(one.response);
      all.push_back(boost::json::object{{"destination", one.destination},
                                        {"target", model::to_valid_utf8(one.target)},
                                        {"ok", one.is_ok},
                                        {"response", model::to_valid_utf8(response)}});
    }
    exchange->json(200, boost::json::serialize(all));
  };
  if (!services.samples->try_send(std::move(job), respond))
    exchange->error(429, "other notification tests are in progress; try again shortly");
}

void test_server_notifications(const Services& services, const ExchangePtr& exchange) {
  if (exchange->request().body.size() > kSampleBodyLimitBytes)
    return exchange->error(413, "the body is larger than 4 KiB");
  const auto fields = read_json_fields(exchange->request().body, {"email"});
  if (!fields) return exchange->error(fields.error());
  const auto email = string_field(*fields, "email");
  if (!email) return exchange->error(email.error());
  if (!model::parse_mail_addresses(*email).invalid.empty())
    return exchange->error(400, "email must be a list of addresses, separated by commas");
  model::Job job;
  job.name = "dkron-test";
  job.owner_email = *email;
  send_samples(services, exchange, std::move(job));
}

void test_job_notifications(const Services& services, const ExchangePtr& exchange) {
  auto job = read_job(services, exchange, exchange->parameter(0),
                      worker_handler(services, test_job_notifications));
  if (!job) return;
  services.loop.post(
      [&services, exchange, job = std::move(*job)] { send_samples(services, exchange, job); });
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
