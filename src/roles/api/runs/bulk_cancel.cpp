// POST /v1/busy/cancel: ends the runs of all jobs that a filter selects.
#include <array>
#include <memory>
#include <set>
#include <string>
#include <utility>

#include "core/state/views.h"
#include "lib/base/try.h"
#include "roles/api/jobs/job_query.h"
#include "roles/api/runs/routes.h"
#include "roles/api/warnings.h"

namespace dkron::api {
namespace {

constexpr std::array<std::string_view, 10> kFilters = {
    "id",     "owner",    "executor", "parent_job", "pool",
    "status", "disabled", "q",        "attention",  "node"};

// A slip of the pen must not end everything.
Result<void> check_filters(const Exchange& exchange) {
  bool has_any = exchange.flag("all");
  for (const net::QueryParameter& p : exchange.request().query) {
    const bool is_map = p.name.starts_with("metadata[") || p.name.starts_with("tags[");
    if (is_map || std::ranges::find(kFilters, p.name) != kFilters.end()) {
      has_any = has_any || !p.value.empty();
    } else if (p.name != "all" && p.name != "by" && p.name != "pretty") {
      return fail(ErrorCode::InvalidArgument, "unknown filter \"" + p.name + "\"");
    }
  }
  if (has_any) return {};
  return fail(ErrorCode::InvalidArgument, "specify a filter, or all=true to cancel every run");
}

// Of the jobs that are meant, those with a run under way.
Result<std::set<std::string>> find_busy(const Exchange& exchange, const state::JobIndex& index,
                                        const store::Reader& reader, Instant now) {
  DK_TRY(check_filters(exchange));
  DK_ASSIGN(const auto meant, find_jobs(exchange, index, reader, now, auth::Capability::Cancel));
  DK_ASSIGN(const auto busy, state::find_busy_jobs(reader, exchange.query("node")));
  std::set<std::string> found;
  for (const state::JobRef& job : meant.jobs) {
    if (busy.contains(job.name)) found.insert(job.name);
  }
  return found;
}

// Answers when the last of the jobs has: what ended by itself meanwhile does not count.
struct Count {
  ExchangePtr exchange;
  std::size_t open = 0;
  std::uint32_t runs = 0, jobs = 0;
  std::optional<Error> error;

  void take(const std::string& job, const Result<std::uint32_t>& ended) {
    if (ended) {
      runs += *ended;
      ++jobs;
      exchange->audit().names.push_back(job);
    } else if (ended.error().code != ErrorCode::Conflict &&
               ended.error().code != ErrorCode::NotFound) {
      error = ended.error();
    }
    if (--open == 0) answer();
  }

  void answer() const {
    exchange->audit().detail = "runs canceled " + std::to_string(runs);
    exchange->audit().set_changed(runs > 0);
    if (error) return exchange->error(*error);
    exchange->json(
        202, "{\"cancelled\":" + std::to_string(runs) + ",\"jobs\":" + std::to_string(jobs) + "}");
  }
};

void cancel_all(const Services& services, const ExchangePtr& exchange,
                const std::set<std::string>& jobs) {
  const auto count = std::make_shared<Count>(Count{exchange, jobs.size(), 0, 0, {}});
  if (jobs.empty()) return count->answer();
  const std::string node(exchange->query("node"));
  const state::WriteOptions options = caller_options(*exchange);
  for (const std::string& job : jobs) {
    services.control.submit(state::CancelRuns{job, 0, node, options},
                            [count, job](const auto& ended) { count->take(job, ended); });
  }
}

void cancel_matching(const Services& services, const ExchangePtr& exchange) {
  auto jobs = find_busy(*exchange, services.index, services.store.reader(), services.clock.wall());
  if (!jobs) return exchange->error(jobs.error());
  add_warning_header(exchange, find_filter_faults(*exchange, services.store.reader(),
                                                  {"node", "all", "by", "pretty"}));
  services.loop.post(
      [&services, exchange, jobs = std::move(*jobs)] { cancel_all(services, exchange, jobs); });
}

}  // namespace

void add_bulk_cancel_route(Router& router, const Services& services) {
  router.add(net::Method::Post, "/v1/busy/cancel", auth::on_some_jobs(auth::Capability::Cancel),
             worker_handler(services, cancel_matching));
}

}  // namespace dkron::api
