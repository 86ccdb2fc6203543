// GET /v1/jobs and GET /v1/backup.
#include <cstring>

#include "api/api.h"
#include "api/job_query.h"
#include "api/warnings.h"
#include "model/job_json.h"
#include "state/job_access.h"
#include "state/views.h"

namespace dkron::api {
namespace {

std::string concatenate(const std::vector<JobCache::Rendered>& rendered) {
  std::size_t size = 2;
  for (const auto& json : rendered) size += json->size() + 1;
  std::string body;
  body.reserve(size);
  body += '[';
  for (const auto& json : rendered) {
    if (body.size() > 1) body += ',';
    body += *json;
  }
  return body += ']';
}

bool has_dependents(const std::string& json) {
  constexpr std::string_view kField = "dependent_jobs\":[";
  return memmem(json.data(), json.size(), kField.data(), kField.size()) != nullptr;
}

// The cache holds what an administrator sees, so a job with dependents may have to be redacted.
Result<std::vector<JobCache::Rendered>> render_for(const auth::Grant& grant, JobCache& cache,
                                                   const store::Reader& reader,
                                                   const std::vector<state::JobRef>& jobs) {
  auto all = cache.get(reader, jobs);
  if (!all || grant.allows_all(auth::Capability::Read)) return all;
  // Jobs that were deleted meanwhile are missing, and then the positions do not match.
  const bool is_complete = all->size() == jobs.size();
  std::vector<JobCache::Rendered> visible;
  for (std::size_t i = 0; i < jobs.size(); ++i) {
    if (is_complete && !has_dependents(*(*all)[i])) {
      visible.push_back(std::move((*all)[i]));
      continue;
    }
    const auto job = state::find_job(reader, jobs[i].uid);
    if (!job) return fail(job.error());
    if (!*job) continue;
    std::string json;
    model::append_job(&json, state::redacted(grant, **job).value_or(**job));
    visible.push_back(std::make_shared<const std::string>(std::move(json)));
  }
  return visible;
}

}  // namespace

void Api::answer_jobs(const ExchangePtr& exchange, const state::IndexPage& page) {
  auto rendered = render_for(exchange->grant(), cache_, services_.store.reader(), page.jobs);
  if (!rendered) return exchange->error(rendered.error());
  exchange->add_header("X-Total-Count", std::to_string(page.total));
  std::string body = concatenate(*rendered);
  if (body.size() > kFileLimitBytes) {
    add_warning_header(exchange, {"this list exceeds the 64 MiB that POST /v1/restore accepts; "
                                  "restore it with `dkron import`, or back up with a snapshot"});
  }
  exchange->json(200, std::move(body));
}

void Api::add_job_list_route() {
  // What POST /v1/restore takes.
  router_.add(net::Method::Get, "/v1/backup", auth::on_some_jobs(auth::Capability::Read),
              [this](const ExchangePtr& exchange) {
                on_worker(exchange, [this](const ExchangePtr& e) {
                  e->add_header("Content-Disposition", "attachment; filename=\"jobs.json\"");
                  state::IndexQuery query;
                  state::confine(e->grant(), auth::Capability::Read, &query);
                  answer_jobs(e, services_.index.list(query));
                });
              },
              {.audit_kind = auth::AuditKind::Export});

  router_.add(net::Method::Get, "/v1/jobs", auth::on_some_jobs(auth::Capability::Read),
              [this](const ExchangePtr& exchange) {
                on_worker(exchange, [this](const ExchangePtr& e) {
                  const auto page = find_jobs(*e, services_.index, services_.store.reader(),
                                              services_.clock.wall(), auth::Capability::Read);
                  if (!page) {
                    e->error(page.error());
                    return;
                  }
                  answer_jobs(e, *page);
                });
              });
}

}  // namespace dkron::api
