// The versions of a job: what was changed, when and by whom.
//
// Dkron differs: the original knows the last one only.
#include "core/state/definitions/job_versions.h"
#include "domain/model/jobs/job_json.h"
#include "roles/api/jobs/routes.h"
#include "roles/api/paging.h"

namespace dkron::api {
namespace {

void append_version(std::string* body, const state::JobVersion& version) {
  *body += "{\"revision\":\"" + std::to_string(version.job.revision) + "\",\"changed_at\":";
  model::append_json_string(body, format_rfc3339(version.changed_at));
  *body += ",\"changed_by\":";
  model::append_json_string(body, version.changed_by);
  *body += ",\"job\":";
  model::append_job(body, version.job);
  *body += '}';
}

void get_job_history(const Services& services, const ExchangePtr& exchange) {
  const auto versions = state::list_versions(services.store.reader(), exchange->parameter(0));
  if (!versions) return exchange->error(versions.error());
  if (versions->empty())
    return exchange->error(404, "job " + exchange->parameter(0) + " not found");
  const Page wanted = read_page(*exchange);
  std::string body = "[";
  for (std::uint64_t i = wanted.start; i < std::min(versions->size(), wanted.end); ++i) {
    if (body.size() > 1) body += ',';
    append_version(&body, (*versions)[i]);
  }
  exchange->add_header("X-Total-Count", std::to_string(versions->size()));
  exchange->json(200, body + "]");
}

}  // namespace

void add_history_routes(Router& router, const Services& services) {
  router.add(net::Method::Get, "/v1/jobs/:job/history", auth::on_job(auth::Capability::Read),
             worker_handler(services, get_job_history));
}

}  // namespace dkron::api
