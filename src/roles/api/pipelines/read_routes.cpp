// Lists all pipelines, and lists and shows the pipeline runs that include a job.
#include <algorithm>

#include "core/state/typed_rows.h"
#include "core/state/views.h"
#include "lib/base/text/json_writer.h"
#include "roles/api/history/routes.h"
#include "roles/api/jobs/job_query.h"
#include "roles/api/jobs/load_wait.h"
#include "roles/api/pipelines/pipeline_json.h"
#include "roles/api/pipelines/routes.h"
#include "roles/api/runs/run_lookup.h"

namespace dkron::api {
namespace {

constexpr std::size_t kLatestPipelineRuns = 5;
constexpr Duration kPipelinePageTime = seconds(1);

Result<bool> was_stopped_by_hold(const store::Reader& reader, const store::PipelineRun& run,
                                 const std::string& job) {
  DK_ASSIGN(const auto step,
            state::read_message<store::PipelineStep>(reader, state::step_key(run.root(), job)));
  if (run.superseded_by() != 0 || run.is_dismissed() || !state::is_unsuccessful(step)) return false;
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

Result<std::string> read_pipeline_runs(const Services& services, const store::Reader& reader,
                                       const Exchange& exchange) {
  const bool wants_held = exchange.flag("held");
  DK_ASSIGN(const std::size_t limit, read_limit(exchange, wants_held ? SIZE_MAX : 20, 100));
  DK_ASSIGN(const auto job, state::require_job(reader, exchange.parameter(0)));
  DK_ASSIGN(const auto runs, list_pipeline_runs(reader, job.name));
  auto list = JsonWriter::array();
  std::size_t count = 0;
  for (const store::PipelineRun& run : runs) {
    DK_ASSIGN(const bool matches, wants_held ? was_stopped_by_hold(reader, run, job.name) : true);
    if (!matches) continue;
    DK_ASSIGN(const auto json, pipeline_run_json(reader, exchange.grant().principal(), run,
                                                 PipelineDetail::Listed, services.clock.wall()));
    list.value(RawJson{json});
    if (++count == limit) break;
  }
  return list.take();
}

Result<std::string> read_pipeline_run(const Services& services, const store::Reader& reader,
                                      const Exchange& exchange) {
  DK_ASSIGN(const auto run,
            require_pipeline_run(reader, exchange.parameter(0), exchange.parameter(1)));
  return pipeline_run_json(reader, exchange.grant().principal(), run, PipelineDetail::Full,
                           services.clock.wall());
}

Result<void> write_pipeline(JsonWriter& json, const store::Reader& reader,
                            const auth::Principal& caller, const model::Job& root, Instant now) {
  DK_ASSIGN(const auto runs,
            state::list_messages<store::PipelineRun>(reader, state::pipelines_of(root.uid)));
  const auto active =
      std::ranges::count_if(runs, [](const auto& run) { return state::is_running(run); });
  json.begin_object().field("job", root.name).field("schedule", root.schedule);
  json.field("active_runs", active).field("max_active_runs", root.max_active_runs);
  json.key("runs").begin_array();
  for (std::size_t age = 0; age < std::min(runs.size(), kLatestPipelineRuns); ++age) {
    const store::PipelineRun& run = runs[runs.size() - 1 - age];
    DK_ASSIGN(const auto summary,
              pipeline_run_json(reader, caller, run, PipelineDetail::Summary, now));
    json.value(RawJson{summary});
  }
  json.end().field_if_set("failed_pipeline_run", root.failed_pipeline_run).end();
  return {};
}

Result<std::string> read_pipeline_page(const Services& services, const store::Reader& reader,
                                       const Exchange& exchange) {
  const auto faults =
      find_filter_faults(exchange, reader, {"limit", "cursor", "pretty", "consistent"});
  if (!faults.empty()) return invalid(faults.front());
  DK_ASSIGN(const std::size_t limit, read_limit(exchange, 50, 500));
  const Instant now = services.clock.wall();
  const std::string_view cursor = exchange.query("cursor");
  const JobSearch search{[cursor](const state::JobSummary& job) {
    return job.has_children && !job.has_parent && job.name >= cursor;
  }};
  DK_ASSIGN(const auto roots,
            find_jobs(exchange, services.index, reader, now, auth::Capability::Read, search));
  auto json = JsonWriter::object();
  json.key("pipelines").begin_array();
  std::size_t count = 0;
  const Duration deadline = services.clock.steady() + kPipelinePageTime;
  auto next = roots.jobs.begin();
  while (next != roots.jobs.end()) {
    DK_ASSIGN(const auto root, state::find_job(reader, next->uid));
    if (root) {
      DK_TRY(write_pipeline(json, reader, exchange.grant().principal(), *root, now));
      ++count;
    }
    ++next;
    if (count == limit || services.clock.steady() > deadline) break;
  }
  json.end().key("next_cursor");
  return json.value(next != roots.jobs.end() ? std::optional(next->name) : std::nullopt).take();
}

template <auto Read>
Reply get_pipelines(const Services& services, const ExchangePtr& exchange) {
  DK_ASSIGN(auto body, Read(services, *services.store.snapshot(), *exchange));
  return Response::json(200, std::move(body));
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
             taking_run(services, RunScope::Pipeline,
                        worker_handler(services, get_pipelines<read_pipeline_run>)));
}

}  // namespace dkron::api
