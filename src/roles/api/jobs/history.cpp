// The versions of a job: what was changed, when and by whom.
//
// Dkron differs: the original knows the last one only.
#include "core/state/definitions/job_versions.h"
#include "domain/model/jobs/job_json.h"
#include "lib/base/text/json_writer.h"
#include "roles/api/jobs/routes.h"
#include "roles/api/paging.h"

namespace dkron::api {
namespace {

void write_version(JsonWriter& json, const state::JobVersion& version) {
  json.begin_object().field("revision", std::to_string(version.job.revision));
  json.field("changed_at", version.changed_at).field("changed_by", version.changed_by);
  json.field("job", RawJson{model::to_json(version.job)}).end();
}

void get_job_history(const Services& services, const ExchangePtr& exchange) {
  const auto versions = state::list_versions(services.store.reader(), exchange->parameter(0));
  if (!versions) return exchange->error(versions.error());
  if (versions->empty())
    return exchange->error(404, "job " + exchange->parameter(0) + " not found");
  const Page wanted = read_page(*exchange);
  auto json = JsonWriter::array();
  for (std::uint64_t i = wanted.start; i < std::min(versions->size(), wanted.end); ++i) {
    write_version(json, (*versions)[i]);
  }
  exchange->add_header("X-Total-Count", std::to_string(versions->size()));
  exchange->json(200, json.take());
}

}  // namespace

void add_history_routes(Router& router, const Services& services) {
  router.add(net::Method::Get, "/v1/jobs/:job/history", auth::on_job(auth::Capability::Read),
             worker_handler(services, get_job_history));
}

}  // namespace dkron::api
