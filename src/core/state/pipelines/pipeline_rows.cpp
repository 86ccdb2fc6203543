#include "core/state/pipelines/pipeline_rows.h"

#include <algorithm>
#include "core/state/backfill/backfill_rows.h"
#include "core/state/reasons.h"
#include "core/state/typed_rows.h"
#include "domain/model/rows.h"

namespace dkron::state {

using store::RunSummary;

store::Root pipeline_root(std::uint64_t uid, std::int64_t id) {
  store::Root root;
  root.set_uid(uid);
  root.set_group(id);
  return root;
}

std::string pipelines_of(std::uint64_t uid) {
  std::string key = "y/p/";
  store::keys::append_u64(&key, uid);
  return key;
}

std::string pipeline_key(const store::Root& root) {
  std::string key = pipelines_of(root.uid());
  store::keys::append_u64(&key, static_cast<std::uint64_t>(root.group()));
  return key;
}

std::string steps_of(std::uint64_t root_uid) {
  return "y/s/" + pipelines_of(root_uid).substr(4);
}

std::string step_key(const store::Root& root, const std::string& job) {
  return "y/s/" + pipeline_key(root).substr(4) + job;
}

std::string graph_key(std::uint64_t root_uid, std::uint64_t id) {
  std::string key = "y/g/";
  store::keys::append_u64(&key, root_uid);
  store::keys::append_u64(&key, id);
  return key;
}

std::string active_runs_of(std::uint64_t uid) {
  return pipelines_of(uid).replace(0, kActiveRunRows.size(), kActiveRunRows);
}

std::string active_run_key(const store::Root& root) {
  return pipeline_key(root).replace(0, kActiveRunRows.size(), kActiveRunRows);
}

Result<std::optional<store::PipelineRun>> find_pipeline(const store::Reader& reader,
                                                        const store::Root& root) {
  return find_message<store::PipelineRun>(reader, pipeline_key(root));
}

Result<std::optional<store::PipelineRun>> find_pipeline_at(const store::Reader& reader,
                                                           std::uint64_t uid, Instant time) {
  DK_ASSIGN(const auto row,
            find_message<store::PipelineTime>(reader, pipeline_time_key(uid, time)));
  if (!row) {
    // The runs from before cluster version 10 are the oldest.
    std::optional<store::PipelineRun> found;
    DK_TRY(scan_prefix<store::PipelineRun>(reader, pipelines_of(uid),
                                           [&](std::string_view, const store::PipelineRun& run) {
                                             if (model::get_time(run.scheduled_at()) == time)
                                               found = run;
                                             return run.graph_id() == 0 || run.is_adopted();
                                           }));
    return found;
  }
  return find_pipeline(reader, pipeline_root(uid, row->group()));
}

Result<std::vector<store::PipelineStep>> list_steps(const store::Reader& reader,
                                                    const store::Root& root) {
  return list_messages<store::PipelineStep>(reader, step_key(root, ""));
}

bool needs_all(const store::JobDefinition& definition) {
  return definition.parents_size() > 0 && definition.parents_needed() != "any";
}

bool follows(const store::JobDefinition& child, bool has_succeeded) {
  return child.on_parent() == "always" || child.on_parent() == "finally" ||
         (child.on_parent() == "failure") != has_succeeded;
}

bool is_unsuccessful(const store::PipelineStep& step) {
  return step.open_runs() == 0 && step.outcome() > RunSummary::SUCCESS &&
         step.outcome() != RunSummary::NOT_NEEDED;
}

store::PipelineStep skipped_step(const std::string& job, store::LedgerRow::Reason reason) {
  store::PipelineStep step;
  step.set_job(job);
  step.set_reason(reason);
  step.set_outcome(is_cancellation(reason) ? RunSummary::CANCELED : RunSummary::SKIPPED);
  return step;
}

bool is_canceled(const store::PipelineRun& run) {
  return run.stop() == store::PipelineRun::CANCELED ||
         run.stop() == store::PipelineRun::BACKFILL_CANCELED;
}

store::Root root_of(const store::Execution& execution) {
  store::Root root;
  root.set_uid(execution.root_uid());
  root.set_group(execution.root_group() != 0 ? execution.root_group() : execution.group());
  return root;
}

ActiveRun::Kind kind_of(const store::PipelineRun& run) {
  if (run.is_backfill()) return ActiveRun::Kind::Backfill;
  return run.is_catch_up() ? ActiveRun::Kind::CatchUp : ActiveRun::Kind::Regular;
}

Result<std::vector<ActiveRun>> list_active_runs(const store::Reader& reader,
                                                const std::string& prefix, std::size_t limit) {
  std::vector<ActiveRun> runs;
  const auto add = [&runs, limit](std::string_view key, std::string_view value) {
    key.remove_prefix(kActiveRunRows.size());
    ActiveRun& run = runs.emplace_back();
    run.root.set_uid(store::keys::read_u64(key));
    run.root.set_group(static_cast<std::int64_t>(store::keys::read_u64(key.substr(8))));
    run.kind = static_cast<ActiveRun::Kind>(value.at(0));
    return runs.size() < limit;
  };
  DK_TRY(reader.scan(prefix, store::keys::end_of(prefix), add));
  return runs;
}

Result<std::vector<ActiveRun>> list_all_active_runs(const store::Reader& reader) {
  return list_active_runs(reader, std::string(kActiveRunRows), SIZE_MAX);
}

}  // namespace dkron::state
