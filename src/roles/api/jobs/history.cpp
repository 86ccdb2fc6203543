// The versions of a job: what was changed, when and by whom.
//
// Dkron differs: the original knows the last one only.
#include "core/state/jobs/job_versions.h"
#include "domain/model/jobs/job_json.h"
#include "roles/api/api.h"
#include "roles/api/paging.h"
#include "roles/api/write_options.h"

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

}  // namespace

void Api::add_history_routes() {
  router_.add(
      net::Method::Get, "/v1/jobs/:job/history", auth::on_job(auth::Capability::Read),
      [this](const ExchangePtr& exchange) {
        on_worker(exchange, [this](const ExchangePtr& e) {
          const auto versions = state::list_versions(services_.store.reader(), e->parameter(0));
          if (!versions) return e->error(versions.error());
          if (versions->empty()) return e->error(404, "job " + e->parameter(0) + " not found");
          const Page wanted = read_page(*e);
          std::string body = "[";
          for (std::uint64_t i = wanted.start; i < std::min(versions->size(), wanted.end); ++i) {
            if (body.size() > 1) body += ',';
            append_version(&body, (*versions)[i]);
          }
          e->add_header("X-Total-Count", std::to_string(versions->size()));
          e->json(200, body + "]");
        });
      });
}

}  // namespace dkron::api
