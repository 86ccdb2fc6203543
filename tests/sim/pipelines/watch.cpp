#include "pipelines/watch.h"

#include <fmt/format.h>

#include "core/state/pipelines/pipeline_rows.h"
#include "core/state/txn.h"
#include "lib/base/log.h"
#include "trace.h"

namespace dkron::sim {
namespace {

void add_runs_of_steps(const store::Overlay& after, Transition* t) {
  const auto is_own = [t](const store::Root& root) {
    return PipelineId(root.uid(), root.group()) == t->after.id();
  };
  for (const auto& [key, value] : after.changes()) {
    if (!key.starts_with("g/") || !value || must(t->reader_before.get(key))) continue;
    const auto run = decode<store::OpenGroup>(*value);
    if (run.has_step() && !run.is_reopened() && is_own(state::root_of(run)))
      t->launched.emplace(must(after.get(store::keys::name_of(run.uid()))).value(), run);
  }
  for (const store::RunSummary& run : t->indexed) {
    if (run.count() == 0 && is_own(run.pipeline())) t->ended.emplace(run.job(), run);
  }
}

}  // namespace

bool PipelineWatch::check_only(const std::string& name) {
  only_ = name;
  return promises_.contains(name);
}

void PipelineWatch::forget() {
  promises_.clear();
  add_outcome_promises(&promises_);
  add_launch_promises(&promises_);
}

void PipelineWatch::before_entry(std::uint64_t index, const std::vector<raft::Command>& commands) {
  store::Overlay before(reader_);
  for (const raft::Command& command : commands) {
    if (command.request_id != 0 && !requests_.insert(command.request_id).second) continue;
    const auto kind = static_cast<state::Kind>(command.kind);
    if (kind == state::Kind::FinishRestore) return forget();
    store::Overlay after(static_cast<const store::Reader&>(before));
    state::Changes changes;
    state::Txn txn(after, index, changes);
    must(state::apply_command(txn, {command.kind, command.version, 0, command.payload}));
    txn.finish();
    std::vector<store::RunSummary> indexed;
    for (const auto& run : txn.indexed_runs())
      indexed.push_back(decode<store::RunSummaries>(run.bytes).list(0));
    if (kind != state::Kind::RestoreObjects) check_command(before, after, command, indexed);
    for (const auto& [key, value] : after.changes())
      value ? before.put(key, *value) : before.erase(key);
  }
}

void PipelineWatch::check_command(const store::Reader& before, const store::Overlay& after,
                                  const raft::Command& command,
                                  const std::vector<store::RunSummary>& indexed) {
  for (const auto& [key, value] : after.changes()) {
    if (!key.starts_with("y/p/") || !value) continue;
    const auto run = decode<store::PipelineRun>(*value);
    if (run.graph_id() == 0) continue;
    Transition t{before,
                 after,
                 command,
                 indexed,
                 PipelineRows::read(before, run.root()),
                 PipelineRows::read(after, run.root())};
    add_runs_of_steps(after, &t);
    if (log::is_enabled(log::Level::Info))
      log::info("sim: A pipeline run changes",
                {{"run", run.root().group()}, {"command", describe_command(command)}});
    if (t.is_new()) ++runs_;
    if (t.is_resume()) ++resumes_;
    if (t.is(state::Kind::CancelPipeline)) ++cancellations_;
    for (const auto& [name, promise] : promises_) {
      if (only_.empty() || only_ == name) promise->check(t);
    }
  }
}

void PipelineWatch::check_all_finished() const {
  for (const auto& run : must(state::list_messages<store::PipelineRun>(reader_, "y/p/"))) {
    if (run.open_runs() > 0 || (run.graph_id() != 0 && !run.has_finished_at()))
      fail_simulation("a pipeline run never ends: " +
                      PipelineRows::read(reader_, run.root()).describe());
  }
}

std::string PipelineWatch::summary() const {
  return fmt::format("{} pipeline runs, {} resumes, marks and replays, {} cancellations", runs_,
                     resumes_, cancellations_);
}

}  // namespace dkron::sim
