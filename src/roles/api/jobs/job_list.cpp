// GET /v1/jobs and GET /v1/backup.
#include "core/state/access/job_access.h"
#include "lib/base/text/json_writer.h"
#include "roles/api/jobs/job_cache.h"
#include "roles/api/jobs/job_query.h"
#include "roles/api/jobs/load_wait.h"
#include "roles/api/jobs/routes.h"
#include "roles/api/warnings.h"

namespace dkron::api {
namespace {

std::string concatenate(const std::vector<JobCache::Rendered>& rendered) {
  std::size_t size = 2;
  for (const auto& json : rendered) size += json->size() + 1;
  auto list = JsonWriter::array();
  list.reserve(size);
  for (const auto& json : rendered) list.value(RawJson{*json});
  return list.take();
}

void answer_jobs(const Services& services, JobCache& cache, const ExchangePtr& exchange,
                 const state::IndexPage& page, std::vector<std::string> warnings = {}) {
  const auth::Grant& grant = exchange->grant();
  JobCache::Redact redact;
  if (!grant.allows_all(auth::Capability::Read))
    redact = [&grant](const model::Job& job) { return state::redacted(grant, job); };
  auto rendered = cache.get(services.store.reader(), page.jobs, redact);
  if (!rendered) return exchange->error(rendered.error());
  exchange->add_header("X-Total-Count", std::to_string(page.total));
  std::string body = concatenate(*rendered);
  if (body.size() > kFileLimitBytes) {
    warnings.emplace_back(
        "this list exceeds the 64 MiB that POST /v1/restore accepts; "
        "restore it with `dkron import`, or back up with a snapshot");
  }
  add_warning_header(exchange, warnings);
  exchange->json(200, std::move(body));
}

}  // namespace

void add_job_list_route(Router& router, const Services& services) {
  auto& cache = router.make_state<JobCache>();
  // What POST /v1/restore takes.
  add_route_across_jobs(
      router, services, net::Method::Get, "/v1/backup", auth::on_some_jobs(auth::Capability::Read),
      [&services, &cache](const ExchangePtr& exchange) {
        on_worker(services, exchange, [&services, &cache](const ExchangePtr& e) {
          if (const auto loaded = services.index.check_loaded(); !loaded)
            return e->error(loaded.error());
          e->add_header("Content-Disposition", "attachment; filename=\"jobs.json\"");
          state::IndexQuery query;
          state::confine(e->grant(), auth::Capability::Read, &query);
          answer_jobs(services, cache, e, services.index.list(query));
        });
      },
      {.audit_kind = auth::AuditKind::Export});

  add_route_across_jobs(
      router, services, net::Method::Get, "/v1/jobs", auth::on_some_jobs(auth::Capability::Read),
      [&services, &cache](const ExchangePtr& exchange) {
        on_worker(services, exchange, [&services, &cache](const ExchangePtr& e) {
          const auto page = find_jobs(*e, services.index, services.store.reader(),
                                      services.clock.wall(), auth::Capability::Read);
          if (!page) return e->error(page.error());
          answer_jobs(services, cache, e, *page,
                      find_filter_faults(
                          *e, services.store.reader(),
                          {"_start", "_end", "_sort", "_order", "pretty", "consistent", "by"}));
        });
      });
}

}  // namespace dkron::api
