#include "roles/api/runs/run_lookup.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <utility>
#include <vector>

#include "core/state/runs/run_history.h"
#include "core/state/views.h"
#include "extensions/executor/broker_settings.h"
#include "lib/base/assert.h"
#include "lib/base/text/go_text.h"
#include "lib/base/try.h"
#include "roles/api/history/pipeline_view.h"

namespace dkron::api {
namespace {

// Runs of a job with a shorter encoded name are not hashed, unless a node's name is very long too.
constexpr std::size_t kHashedNameBytes = 160;
// Further jobs with such names are searched only if the request names them.
constexpr std::size_t kHashedJobsLimit = 100;
// A target that is waiting, or whose execution was trimmed, has no execution to count.
constexpr std::size_t kUncountedTargets = 16;

// 0 if no stored run of the job has the hash.
Result<std::int64_t> find_run_with_hash(const store::Reader& reader, const std::string& name,
                                        const std::string& hash) {
  DK_ASSIGN(const auto job, state::find_job(reader, name));
  if (!job) return 0;
  DK_ASSIGN(const auto runs, state::list_runs(reader, job->uid));
  DK_ASSIGN(const auto executions, state::list_executions(reader, *job, UINT32_MAX));
  std::map<std::int64_t, std::vector<std::string>> nodes_by_run;
  for (const state::RunRecord& run : runs) nodes_by_run.try_emplace(run.group);
  for (const model::Execution& one : executions) nodes_by_run[one.group].push_back(one.node_name);
  executor::RunContext context;
  context.job_name = name;
  for (const auto& [run, nodes] : nodes_by_run) {
    context.group = run;
    for (std::uint32_t target = 1; target <= nodes.size() + kUncountedTargets; ++target) {
      context.target_number = target;
      if (executor::deduplication_key(context) == hash) return run;
    }
    // If the leader sent no target number, the node has used its name.
    context.target_number = 0;
    for (const std::string& node : nodes) {
      context.node_name = node;
      if (executor::deduplication_key(context) == hash) return run;
    }
  }
  return 0;
}

std::vector<std::string> list_hashed_jobs(const Services& services, const auth::Principal& caller) {
  std::vector<std::string> names;
  const auto page = services.index.list(state::IndexQuery());
  for (const state::JobRef& job : page.jobs) {
    if (names.size() < kHashedJobsLimit &&
        net::encode_segment(job.name).size() > kHashedNameBytes &&
        auth::may(caller, auth::Capability::Read, job.name))
      names.push_back(job.name);
  }
  return names;
}

// The number of the pipeline run that has both the run and the named job, or 0.
Result<std::int64_t> find_shared_pipeline_run(const store::Reader& reader, const RunId& id,
                                              const std::string& named_job) {
  const auto own = require_pipeline_run(reader, id.job, std::to_string(id.run));
  if (!own && own.error().code == ErrorCode::NotFound) return 0;
  DK_TRY(own);
  DK_ASSIGN(const auto runs, list_pipeline_runs(reader, named_job));
  const bool is_shared = std::ranges::any_of(runs, [&own](const store::PipelineRun& run) {
    return run.job() == own->job() && run.root().group() == own->root().group();
  });
  return is_shared ? own->root().group() : 0;
}

Result<std::int64_t> resolve_run(const Services& services, const Exchange& exchange, RunScope scope,
                                 const RunId& given) {
  const std::string& job = exchange.parameter(0);
  const auto reader = services.store.snapshot();
  DK_TRY(state::require_job(*reader, job));
  DK_ASSIGN(const RunId id, resolve_run_hash(services, exchange.grant().principal(), given, job));
  if (id.job == job) return id.run;
  DK_ASSIGN(const std::int64_t shared, find_shared_pipeline_run(*reader, id, job));
  if (scope == RunScope::Job && shared != id.run) return run_of_other_job(id, job);
  if (shared != 0) return shared;
  return fail(ErrorCode::NotFound,
              fmt::format("run {} of job {} is in none of the stored pipeline runs of job {}",
                          id.run, go::quote(id.job.substr(0, model::kNameLimitBytes)), job));
}

Reply continue_with_run(const ExchangePtr& exchange, std::int64_t run,
                        const RouteHandler& handler) {
  DK_ASSERT(run > 0 && exchange->parameters().size() == 2);
  exchange->set_parameters({exchange->parameter(0), std::to_string(run)});
  return handler(exchange);
}

}  // namespace

RouteHandler taking_run(const Services& services, RunScope scope, RouteHandler handler) {
  return [&services, scope, handler = std::move(handler)](const ExchangePtr& exchange) -> Reply {
    const auto id = parse_run_id(exchange->parameter(1), exchange->parameter(0));
    if (!id) return handler(exchange);
    if (id->job == exchange->parameter(0)) return continue_with_run(exchange, id->run, handler);
    return on_worker(services, exchange, [&services, scope, handler, id](const ExchangePtr& e) {
      const auto run = resolve_run(services, *e, scope, *id);
      if (!run) {
        const bool is_read = e->request().method == net::Method::Get;
        return retry_if_missing(services, e, run.error(),
                                is_read ? RouteHandler() : taking_run(services, scope, handler));
      }
      return on_loop(services, e,
                     [e, handler, run = *run] { return continue_with_run(e, run, handler); });
    });
  };
}

Result<RunId> resolve_run_hash(const Services& services, const auth::Principal& caller, RunId id,
                               const std::string& named_job) {
  if (id.hash.empty()) return id;
  const auto reader = services.store.snapshot();
  if (!named_job.empty()) {
    DK_ASSIGN(const std::int64_t run, find_run_with_hash(*reader, named_job, id.hash));
    if (run != 0) return RunId{named_job, run};
  }
  DK_TRY(services.index.check_loaded());
  for (const std::string& job : list_hashed_jobs(services, caller)) {
    DK_ASSIGN(const std::int64_t run, find_run_with_hash(*reader, job, id.hash));
    if (run != 0) return RunId{job, run};
  }
  return fail(ErrorCode::NotFound,
              "no stored run has the DKRON_RUN_ID " + id.hash +
                  "; use the number that `dkron runs` shows, or DKRON_EXECUTION_GROUP");
}

std::unexpected<Error> run_of_other_job(const RunId& id, const std::string& named_job) {
  DK_ASSERT(id.hash.empty() && id.job != named_job);
  return fail(ErrorCode::NotFound,
              fmt::format("run {} belongs to job {}, not to job {}", id.run,
                          go::quote(id.job.substr(0, model::kNameLimitBytes)), named_job));
}

}  // namespace dkron::api
