// GET /v1/jobs and GET /v1/backup.
#include <memory>

#include "core/state/access/job_access.h"
#include "lib/base/text/json_writer.h"
#include "lib/base/try.h"
#include "roles/api/jobs/definition_orders.h"
#include "roles/api/jobs/job_cache.h"
#include "roles/api/jobs/job_query.h"
#include "roles/api/jobs/load_wait.h"
#include "roles/api/jobs/routes.h"
#include "roles/api/warnings.h"

namespace dkron::api {
namespace {

// What the lists keep between requests.
class ListCaches {
 public:
  explicit ListCaches(const Services& services)
      : workers_(services.workers), timer_(services.loop.make_timer()) {}

  JobCache& jobs() { return jobs_; }
  DefinitionOrders& orders() { return *orders_; }

  // Main loop's thread. An order lasts for one or two periods after its last use.
  void on_request() {
    if (std::exchange(periods_left_, 3) == 0) release_later();
  }

 private:
  static constexpr Duration kPeriod = minutes(5);

  void release_later() {
    timer_->start(kPeriod, [this] {
      const bool is_posted = workers_.try_post([orders = orders_] { orders->release_unused(); });
      if (!is_posted || --periods_left_ > 0) release_later();
    });
  }

  net::WorkerPool& workers_;
  const std::unique_ptr<Timer> timer_;
  JobCache jobs_;
  const std::shared_ptr<DefinitionOrders> orders_ = std::make_shared<DefinitionOrders>();
  int periods_left_ = 0;
};

std::string concatenate(const std::vector<JobCache::Rendered>& rendered) {
  std::size_t size = 2;
  for (const auto& json : rendered) size += json->size() + 1;
  auto list = JsonWriter::array();
  list.reserve(size);
  for (const auto& json : rendered) list.value(RawJson{*json});
  return list.take();
}

Result<std::vector<JobCache::Rendered>> render_jobs(const Services& services, JobCache& cache,
                                                    const auth::Grant& grant,
                                                    const std::vector<state::JobRef>& jobs) {
  JobCache::Redact redact;
  if (!grant.allows_all(auth::Capability::Read))
    redact = [&grant](const model::Job& job) { return state::without_hidden_jobs(grant, job); };
  const auto is_masked = [&grant](std::string_view job) {
    return !state::may_see_credentials(grant, job);
  };
  return cache.get(services.store.reader(), jobs, redact, is_masked);
}

Reply answer_jobs(const ExchangePtr& exchange, std::string body, std::uint64_t total,
                  std::vector<std::string> warnings = {}) {
  exchange->add_header("X-Total-Count", std::to_string(total));
  if (body.size() > kFileLimitBytes) {
    warnings.emplace_back(
        "this list exceeds the 64 MiB that POST /v1/restore accepts; "
        "restore it with `dkron import`, or back up with a snapshot");
  }
  add_warning_header(exchange, warnings);
  return Response::json(200, std::move(body));
}

// What POST /v1/restore takes.
Reply export_jobs(const Services& services, ListCaches& caches, const ExchangePtr& exchange) {
  DK_TRY(services.index.check_loaded());
  exchange->add_header("Content-Disposition", "attachment; filename=\"jobs.json\"");
  state::IndexQuery query;
  state::confine(exchange->grant(), auth::Capability::Read, &query);
  const state::IndexPage page = services.index.list(query);
  DK_ASSIGN(const auto rendered,
            render_jobs(services, caches.jobs(), exchange->grant(), page.jobs));
  return answer_jobs(exchange, concatenate(rendered), page.total);
}

Result<std::string> job_list_json(const Services& services, JobCache& cache,
                                  const Exchange& exchange, const std::vector<state::JobRef>& jobs,
                                  Instant now) {
  if (!exchange.flag("with_troubles"))
    return render_jobs(services, cache, exchange.grant(), jobs).transform(&concatenate);
  DK_ASSIGN(const Instant late_before,
            read_late_before(services.store.reader(), services.index, now));
  auto list = JsonWriter::array();
  for (const state::JobRef& job : jobs) {
    DK_ASSIGN(const auto rendered, render_jobs(services, cache, exchange.grant(), {job}));
    if (rendered.empty()) continue;  // It has just been deleted.
    list.value(RawJson{with_troubles(*rendered.front(), services.index, job.uid, late_before)});
  }
  return list.take();
}

Reply get_jobs(const Services& services, ListCaches& caches, const ExchangePtr& exchange) {
  const store::Reader& reader = services.store.reader();
  const Instant now = services.clock.wall();
  DK_ASSIGN(const auto page, find_jobs(*exchange, services.index, reader, now,
                                       auth::Capability::Read, {.orders = &caches.orders()}));
  DK_ASSIGN(auto body, job_list_json(services, caches.jobs(), *exchange, page.jobs, now));
  return answer_jobs(exchange, std::move(body), page.total,
                     find_filter_faults(*exchange, reader,
                                        {"_start", "_end", "_sort", "_order", "pretty",
                                         "consistent", "by", "with_troubles"}));
}

}  // namespace

void add_job_list_route(Router& router, const Services& services) {
  auto& caches = router.make_state<ListCaches>(services);
  const auto on_a_worker = [&services, &caches](decltype(&get_jobs) list) -> RouteHandler {
    return [&services, &caches, list](const ExchangePtr& exchange) {
      caches.on_request();
      return on_worker(services, exchange, [&services, &caches, list](const ExchangePtr& e) {
        return list(services, caches, e);
      });
    };
  };
  constexpr auth::Rule kReadsJobs = auth::on_some_jobs(auth::Capability::Read);
  add_route_across_jobs(router, services, net::Method::Get, "/v1/backup", kReadsJobs,
                        on_a_worker(export_jobs), {.audit_kind = auth::AuditKind::Export});
  add_route_across_jobs(router, services, net::Method::Get, "/v1/jobs", kReadsJobs,
                        on_a_worker(get_jobs));
}

}  // namespace dkron::api
