#include "roles/api/history/pipeline_view.h"

#include <algorithm>
#include <boost/json.hpp>

#include "core/state/history/run_index.h"
#include "core/state/typed_rows.h"
#include "core/state/views.h"
#include "domain/model/rows.h"
#include "lib/base/text/lists.h"
#include "roles/api/history/routes.h"

namespace dkron::api {

using store::PipelineStep;
using store::RunSummary;

Result<std::vector<store::PipelineRun>> list_pipeline_runs(const store::Reader& reader,
                                                           const std::string& job) {
  DK_ASSIGN(const auto roots, state::with_ancestors(reader, {job}));
  std::vector<store::PipelineRun> runs;
  for (const std::string& name : roots) {
    DK_ASSIGN(const auto root,
              state::read_message<store::JobDefinition>(reader, store::keys::definition(name)));
    DK_ASSIGN(auto stored,
              state::list_messages<store::PipelineRun>(reader, state::pipelines_of(root.uid())));
    for (store::PipelineRun& run : stored) {
      DK_ASSIGN(const auto step, reader.get(state::step_key(run.root(), job)));
      if (step || run.open_runs() > 0) runs.push_back(std::move(run));
    }
  }
  std::ranges::sort(runs, std::greater<>(), [](const auto& run) { return run.root().group(); });
  return runs;
}

Result<PipelineView> PipelineView::read(const store::Reader& reader, const auth::Principal& caller,
                                        const store::PipelineRun& run) {
  PipelineView view(caller, run);
  DK_ASSIGN(auto steps, state::list_steps(reader, run.root()));
  for (PipelineStep& step : steps) {
    if (step.open_runs() > 0) {
      DK_ASSIGN(const auto open, state::find_message<store::OpenGroup>(
                                     reader, store::keys::group(step.uid(), step.group())));
      step.set_outcome(open ? state::outcome_of(*open) : RunSummary::WAITING);
      step.clear_finished_at();
      if (!open) step.clear_group();
    }
    view.steps_.emplace(step.job(), step);
  }
  DK_TRY(view.add_unreached(reader));
  return view;
}

// Below a trigger that a restore has dropped, they are blocked rather than waiting.
Result<void> PipelineView::add_unreached(const store::Reader& reader) {
  std::vector<const PipelineStep*> open;
  for (const auto& [name, step] : steps_) {
    if (step.open_runs() > 0 || step.reason() == store::LedgerRow::RESTORED) open.push_back(&step);
  }
  for (std::size_t i = 0; i < open.size(); ++i) {
    const PipelineStep& parent = *open[i];
    DK_ASSIGN(const auto state,
              state::read_message<store::JobState>(reader, store::keys::state(parent.uid())));
    for (const std::string& name : state.dependent_jobs()) {
      if (steps_.contains(name)) continue;
      DK_ASSIGN(const auto job,
                state::read_message<store::JobDefinition>(reader, store::keys::definition(name)));
      PipelineStep& step = steps_[name];
      step.set_job(name);
      step.set_uid(job.uid());
      for (const std::string& other : model::parents_of(job)) step.add_parents(other);
      if (state::is_unsuccessful(parent)) {
        step.set_outcome(RunSummary::BLOCKED);
        step.set_blocked_by(parent.blocked_by().empty() ? parent.job() : parent.blocked_by());
      }
      open.push_back(&step);
    }
  }
  return {};
}

const PipelineStep* PipelineView::find(const std::string& job) const {
  const auto found = steps_.find(job);
  return found == steps_.end() ? nullptr : &found->second;
}

std::string PipelineView::name_of(const std::string& job) const {
  if (job.empty() || auth::may(caller_, auth::Capability::Read, job)) return job;
  return "(hidden " + std::to_string(hidden_.emplace(job, hidden_.size() + 1).first->second) + ")";
}

std::vector<const PipelineStep*> PipelineView::in_order() const {
  std::map<std::string, int> unlisted_parents;
  std::map<std::string, std::vector<const PipelineStep*>> children;
  std::vector<const PipelineStep*> order;
  for (const auto& [name, step] : steps_) {
    for (const std::string& parent : step.parents()) {
      if (!steps_.contains(parent)) continue;
      ++unlisted_parents[name];
      children[parent].push_back(&step);
    }
    if (unlisted_parents[name] == 0) order.push_back(&step);
  }
  for (std::size_t i = 0; i < order.size(); ++i) {
    for (const PipelineStep* child : children[order[i]->job()]) {
      if (--unlisted_parents[child->job()] == 0) order.push_back(child);
    }
  }
  return order;
}

std::vector<std::string> PipelineView::awaited_by(const PipelineStep& step) const {
  std::vector<std::string> names;
  if (step.outcome() != RunSummary::WAITING || step.open_runs() > 0) return names;
  for (const std::string& name : step.parents()) {
    const PipelineStep* parent = find(name);
    if (parent != nullptr && parent->outcome() <= RunSummary::RUNNING)
      names.push_back(name_of(name));
  }
  return names;
}

std::string PipelineView::describe(const PipelineStep& step) const {
  const std::string cause = name_of(step.blocked_by());
  const PipelineStep* blocker = find(step.blocked_by());
  switch (step.outcome()) {
    case RunSummary::WAITING:
      if (const auto parents = awaited_by(step); !parents.empty())
        return "waiting for " + joined(parents);
      return step.group() != 0 ? "waiting for a slot" : "waiting to start";
    case RunSummary::BLOCKED:
      return "blocked by " + cause +
             (blocker != nullptr && blocker->outcome() == RunSummary::SUCCESS
                  ? ", whose run had already been recorded as lost when the node reported its "
                    "success"
                  : "");
    case RunSummary::NOT_NEEDED:
      return cause.empty() ? "not needed"
                           : "not triggered, because " + cause + " is not part of this run";
    case RunSummary::SKIPPED:
      if (state::may_have_run(step.reason()))
        return "interrupted by a restore or recovery; it may have run";
      return step.reason() == store::LedgerRow::NONE
                 ? "not triggered"
                 : "skipped (" + std::string(state::reason_name(step.reason())) + ")";
    case RunSummary::PARTIALLY_FAILED: return "failed on some nodes";
    default: return std::string(run_outcome_name(step.outcome()));
  }
}

boost::json::object PipelineView::step_json(const PipelineStep& step, bool has_values) const {
  const bool is_shown = name_of(step.job()) == step.job();
  boost::json::array parents;
  for (const std::string& parent : step.parents()) {
    if (steps_.contains(parent)) parents.emplace_back(name_of(parent));
  }
  const std::int64_t group = is_shown ? step.group() : 0;
  boost::json::object row{
      {"job", name_of(step.job())},
      {"parents", parents},
      {"outcome", run_outcome_name(step.outcome())},
      {"reason", state::reason_name(step.reason())},
      {"waiting_for", boost::json::value_from(awaited_by(step))},
      {"blocked_by", step.outcome() == RunSummary::BLOCKED ? name_of(step.blocked_by()) : ""},
      {"text", describe(step)},
      {"run_id", nullptr},
      {"started_at", nanos_as_json(group)},
      {"finished_at",
       nanos_as_json(group == 0 ? 0 : state::index_time(model::get_time(step.finished_at())))}};
  if (group != 0) row["run_id"] = std::to_string(group);
  if (has_values && is_shown && auth::may(caller_, auth::Capability::Logs, step.job()))
    row["values"] =
        boost::json::value_from(model::Values(step.values().begin(), step.values().end()));
  return row;
}

boost::json::object PipelineView::to_json(std::size_t steps_limit, bool has_values) const {
  boost::json::array steps;
  bool has_failed = false;
  Instant end;
  for (const PipelineStep* step : in_order()) {
    if (steps.size() < steps_limit) steps.push_back(step_json(*step, has_values));
    has_failed |= state::is_unsuccessful(*step);
    end = std::max(end, model::get_time(step->finished_at()));
  }
  const bool is_running = run_.open_runs() > 0;
  return {{"id", std::to_string(run_.root().group())},
          {"job", name_of(run_.job())},
          {"status", is_running   ? "running"
                     : has_failed ? "failed"
                                  : "success"},
          {"is_backfill", run_.is_backfill()},
          {"scheduled_at", nanos_as_json(state::index_time(model::get_time(run_.scheduled_at())))},
          {"started_at", nanos_as_json(run_.root().group())},
          {"finished_at", nanos_as_json(is_running ? 0 : state::index_time(end))},
          {"can_resume", has_failed},
          {"resumes", run_.resumes()},
          {"resumed_by", run_.resumed_by()},
          {"steps", steps},
          {"omitted_steps", steps_.size() - steps.size()}};
}

}  // namespace dkron::api
