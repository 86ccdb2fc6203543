// Lists all pipelines, and lists and shows the pipeline runs that include a job.
#include <algorithm>
#include <boost/json.hpp>

#include "core/state/typed_rows.h"
#include "core/state/views.h"
#include "roles/api/history/routes.h"
#include "roles/api/jobs/job_query.h"
#include "roles/api/jobs/load_wait.h"
#include "roles/api/pipelines/pipeline_json.h"
#include "roles/api/pipelines/routes.h"

namespace dkron::api {
namespace {

constexpr std::size_t kLatestPipelineRuns = 5;
constexpr Duration kPipelinePageTime = seconds(1);

Result<bool> was_stopped_by_hold(const store::Reader& reader, const store::PipelineRun& run,
                                 const std::string& job) {
  DK_ASSIGN(const auto step,
            state::read_message<store::PipelineStep>(reader, state::step_key(run.root(), job)));
  if (run.superseded_by() != 0 || !state::is_unsuccessful(step)) return false;
  if (step.reason() == store::LedgerRow::HELD) return true;
  // A step stays blocked if it is on hold when its parent is marked as done.
  DK_ASSIGN(const auto blocker, state::read_message<store::PipelineStep>(
                                    reader, state::step_key(run.root(), step.blocked_by())));
  if (blocker.marked_by().empty()) return false;
  DK_ASSIGN(const auto pipeline, state::Pipeline::read(reader, run));
  DK_ASSIGN(const auto verdict,
            pipeline.judge(pipeline.graph().find(job).value_or(state::kRootStep)));
  return verdict.phase == state::StepPhase::Triggered;
}

Result<boost::json::array> read_pipeline_runs(const Services& services, const store::Reader& reader,
                                              const Exchange& exchange) {
  const bool wants_held = exchange.flag("held");
  DK_ASSIGN(const std::size_t limit, read_limit(exchange, wants_held ? SIZE_MAX : 20, 100));
  DK_ASSIGN(const auto job, state::require_job(reader, exchange.parameter(0)));
  DK_ASSIGN(const auto runs, list_pipeline_runs(reader, job.name));
  boost::json::array list;
  for (const store::PipelineRun& run : runs) {
    DK_ASSIGN(const bool matches, wants_held ? was_stopped_by_hold(reader, run, job.name) : true);
    if (!matches) continue;
    DK_ASSIGN(auto json, pipeline_run_json(reader, exchange.grant().principal(), run,
                                           PipelineDetail::Listed, services.clock.wall()));
    list.push_back(std::move(json));
    if (list.size() == limit) break;
  }
  return list;
}

Result<boost::json::object> read_pipeline_run(const Services& services, const store::Reader& reader,
                                              const Exchange& exchange) {
  DK_ASSIGN(const auto run,
            require_pipeline_run(reader, exchange.parameter(0), exchange.parameter(1)));
  return pipeline_run_json(reader, exchange.grant().principal(), run, PipelineDetail::Full,
                           services.clock.wall());
}

Result<void> append_pipeline(const store::Reader& reader, const auth::Principal& caller,
                             std::uint64_t uid, Instant now, boost::json::array* pipelines) {
  DK_ASSIGN(const auto root, state::find_job(reader, uid));
  if (!root) return {};
  DK_ASSIGN(const auto runs,
            state::list_messages<store::PipelineRun>(reader, state::pipelines_of(uid)));
  boost::json::array latest;
  for (auto run = runs.rbegin(); run != runs.rend() && latest.size() < kLatestPipelineRuns; ++run) {
    DK_ASSIGN(auto json, pipeline_run_json(reader, caller, *run, PipelineDetail::Summary, now));
    latest.push_back(std::move(json));
  }
  const auto active =
      std::ranges::count_if(runs, [](const auto& run) { return state::is_running(run); });
  boost::json::object entry{{"job", root->name},
                            {"schedule", root->schedule},
                            {"active_runs", active},
                            {"max_active_runs", root->max_active_runs},
                            {"runs", std::move(latest)}};
  if (!root->failed_pipeline_run.empty()) entry["failed_pipeline_run"] = root->failed_pipeline_run;
  pipelines->push_back(std::move(entry));
  return {};
}

Result<boost::json::object> read_pipeline_page(const Services& services,
                                               const store::Reader& reader,
                                               const Exchange& exchange) {
  const auto faults =
      find_filter_faults(exchange, reader, {"limit", "cursor", "pretty", "consistent"});
  if (!faults.empty()) return invalid(faults.front());
  DK_ASSIGN(const std::size_t limit, read_limit(exchange, 50, 500));
  const Instant now = services.clock.wall();
  const std::string_view cursor = exchange.query("cursor");
  DK_ASSIGN(const auto roots, find_jobs(exchange, services.index, reader, now,
                                        auth::Capability::Read, [cursor](const auto& job) {
                                          return job.has_children && !job.has_parent &&
                                                 job.name >= cursor;
                                        }));
  boost::json::array pipelines;
  const Duration deadline = services.clock.steady() + kPipelinePageTime;
  auto next = roots.jobs.begin();
  while (next != roots.jobs.end()) {
    DK_TRY(append_pipeline(reader, exchange.grant().principal(), next->uid, now, &pipelines));
    ++next;
    if (pipelines.size() == limit || services.clock.steady() > deadline) break;
  }
  boost::json::object page{{"pipelines", std::move(pipelines)}, {"next_cursor", nullptr}};
  if (next != roots.jobs.end()) page["next_cursor"] = next->name;
  return page;
}

template <auto Read>
void get_pipelines(const Services& services, const ExchangePtr& exchange) {
  const auto body = Read(services, *services.store.snapshot(), *exchange);
  if (!body) return exchange->error(body.error());
  exchange->json(200, boost::json::serialize(*body));
}

}  // namespace

void add_pipeline_read_routes(Router& router, const Services& services) {
  const std::string path = "/v1/jobs/:job/pipeline-runs";
  add_route_across_jobs(router, services, net::Method::Get, "/v1/pipelines",
                        auth::on_some_jobs(auth::Capability::Read),
                        worker_handler(services, get_pipelines<read_pipeline_page>));
  router.add(net::Method::Get, path, auth::on_job(auth::Capability::Read),
             worker_handler(services, get_pipelines<read_pipeline_runs>));
  router.add(net::Method::Get, path + "/:run", auth::on_job(auth::Capability::Read),
             worker_handler(services, get_pipelines<read_pipeline_run>));
}

}  // namespace dkron::api
