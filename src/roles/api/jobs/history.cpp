// The versions of a job: what was changed, when and by whom.
//
// Dkron differs: the original knows the last one only.
#include "core/state/access/job_access.h"
#include "core/state/definitions/job_versions.h"
#include "domain/model/jobs/job_json.h"
#include "lib/base/text/json_writer.h"
#include "lib/base/try.h"
#include "roles/api/jobs/routes.h"
#include "roles/api/paging.h"

namespace dkron::api {
namespace {

void write_version(JsonWriter& json, const auth::Grant& grant, const state::JobVersion& version) {
  const auto visible = state::redacted(grant, version.job);
  json.begin_object().field("revision", std::to_string(version.job.revision));
  json.field("changed_at", version.changed_at).field("changed_by", version.changed_by);
  json.field("job", RawJson{model::to_json(visible ? *visible : version.job)}).end();
}

Reply get_job_history(const Services& services, const ExchangePtr& exchange) {
  DK_ASSIGN(const auto versions,
            state::list_versions(services.store.reader(), exchange->parameter(0)));
  if (versions.empty())
    return fail(ErrorCode::NotFound, "job " + exchange->parameter(0) + " not found");
  const Page wanted = read_page(*exchange);
  auto json = JsonWriter::array();
  for (std::uint64_t i = wanted.start; i < std::min(versions.size(), wanted.end); ++i) {
    write_version(json, exchange->grant(), versions[i]);
  }
  exchange->add_header("X-Total-Count", std::to_string(versions.size()));
  return Response::json(200, json.take());
}

}  // namespace

void add_history_routes(Router& router, const Services& services) {
  router.add(net::Method::Get, "/v1/jobs/:job/history", auth::on_job(auth::Capability::Read),
             worker_handler(services, get_job_history));
}

}  // namespace dkron::api
