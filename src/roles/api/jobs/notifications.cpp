// The routes that send sample notifications, and that show whom a failure would reach.
#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "core/state/definitions/job_rows.h"
#include "core/state/views.h"
#include "domain/model/jobs/job_json.h"
#include "domain/model/mail_addresses.h"
#include "domain/model/rows.h"
#include "lib/base/text/json_writer.h"
#include "lib/base/try.h"
#include "roles/api/alerts/routes.h"
#include "roles/api/jobs/dry_run.h"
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

bool may_use_destination(const Exchange& exchange, auth::Verb verb, const std::string& name) {
  return auth::authorize(exchange.grant().shared_principal(), destination_action(verb, name))
      .has_value();
}

Reply send_samples(const Services& services, const ExchangePtr& exchange,
                   leader::SampleSender::Request request) {
  if (services.samples == nullptr)
    return fail(ErrorCode::Unavailable, "this server is being recovered");
  const notify::RouterPtr router = services.samples->router();
  for (const alerts::Destination& one : router->stored()) {
    if (!may_use_destination(*exchange, auth::Verb::Update, one.name()))
      request.withheld.insert(one.name());
  }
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
  if (!services.samples->try_send(std::move(request), on_result(exchange, respond)))
    return fail(ErrorCode::RateLimited,
                "other notification tests are in progress; try again shortly");
  return Response::later();
}

model::Job sample_job() {
  model::Job job;
  job.name = "dkron-test";
  return job;
}

Reply test_server_notifications(const Services& services, const ExchangePtr& exchange) {
  if (exchange->request().body.size() > kSampleBodyLimitBytes)
    return fail(ErrorCode::TooLarge, "the body is larger than 4 KiB");
  DK_ASSIGN(const auto fields, read_json_fields(exchange->request().body, {"email"}));
  DK_ASSIGN(const auto email, string_field(fields, "email"));
  if (!model::parse_mail_addresses(email).invalid.empty())
    return invalid("email must be a list of addresses, separated by commas");
  model::Job job = sample_job();
  job.owner_email = email;
  return send_samples(services, exchange, {{std::move(job)}});
}

Reply test_destination(const Services& services, const ExchangePtr& exchange) {
  const std::string& name = exchange->parameter(0);
  DK_TRY(authorize_as(exchange, destination_action(auth::Verb::Update, name)));
  if (services.samples != nullptr &&
      find_destination(services.samples->router()->stored(), name) == nullptr) {
    return retry_if_missing(services, exchange,
                            {ErrorCode::NotFound, "destination " + name + " not found"},
                            loop_handler(services, test_destination));
  }
  return send_samples(services, exchange, {{sample_job()}, name});
}

// The job, and then the stored jobs above it.
Result<std::vector<model::Job>> with_jobs_above(const store::Reader& reader, model::Job job) {
  DK_ASSIGN(const auto names,
            state::with_ancestors(reader, model::parents_of(model::to_definition(job))));
  std::vector<model::Job> jobs{std::move(job)};
  for (const std::string& name : names) {
    DK_ASSIGN(auto above, state::find_job_definition(reader, name));
    if (above && !above->is_child()) jobs.push_back(std::move(*above));
  }
  return jobs;
}

Reply find_recipients(const Services& services, const ExchangePtr& exchange) {
  DK_ASSIGN(auto job, model::parse_job(exchange->request().body));
  if (!exchange->grant().allows(auth::Capability::Read, job.name))
    return auth::deny(exchange->grant().principal(), auth::Capability::Read, job.name);
  DK_ASSIGN(auto jobs, with_jobs_above(services.store.reader(), std::move(job)));
  return on_loop(services, exchange, [&services, exchange, jobs = std::move(jobs)]() -> Reply {
    if (services.samples == nullptr)
      return fail(ErrorCode::Unavailable, "this server is being recovered");
    return on_worker(services, exchange,
                     [router = services.samples->router(), jobs](const ExchangePtr& e) -> Reply {
                       std::vector<std::string> recipients = router->find_recipients(jobs);
                       for (const alerts::Destination& one : router->stored()) {
                         if (!may_use_destination(*e, auth::Verb::Read, one.name()))
                           std::ranges::replace(recipients, notify::destination_of(one).channel,
                                                std::string("destination (hidden)"));
                       }
                       std::ranges::sort(recipients);
                       recipients.erase(std::ranges::unique(recipients).begin(), recipients.end());
                       const bool is_unwanted = alerts::audience_of(jobs.front()).is_quiet;
                       auto json = JsonWriter::object();
                       json.field("recipients", recipients)
                           .field("notifies_nobody", recipients.empty() && !is_unwanted);
                       return Response::json(200, json.take());
                     });
  });
}

Reply test_job_notifications(const Services& services, const ExchangePtr& exchange) {
  auto job = state::require_job(services.store.reader(), exchange->parameter(0));
  if (!job) {
    return retry_if_missing(services, exchange, job.error(),
                            worker_handler(services, test_job_notifications));
  }
  DK_ASSIGN(auto jobs, with_jobs_above(services.store.reader(), std::move(*job)));
  return on_loop(services, exchange, [&services, exchange, jobs = std::move(jobs)] {
    return send_samples(services, exchange, {jobs});
  });
}

}  // namespace

void add_notification_routes(Router& router, const Services& services) {
  router.add(net::Method::Post, "/v1/notifications/test", auth::kAdmin,
             loop_handler(services, test_server_notifications));
  router.add(net::Method::Post, "/v1/jobs/:job/notifications/test",
             auth::on_job(auth::Capability::Write),
             worker_handler(services, test_job_notifications));
  router.add(net::Method::Post, "/v1/destinations/:destination/test", auth::kAuthenticated,
             loop_handler(services, test_destination));
  router.add(net::Method::Post, "/v1/notifications/recipients",
             auth::on_some_jobs(auth::Capability::Read), worker_handler(services, find_recipients),
             {.audit_kind = auth::AuditKind::Read});
}

}  // namespace dkron::api
