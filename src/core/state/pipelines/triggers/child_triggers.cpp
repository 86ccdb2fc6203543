#include "core/state/pipelines/triggers/child_triggers.h"

#include <algorithm>
#include <set>
#include <vector>

#include "core/state/history/run_index.h"
#include "core/state/machine.h"
#include "core/state/pipelines/graph.h"
#include "core/state/pipelines/pipeline_rows.h"
#include "core/state/runs/rules.h"
#include "core/state/start/facts.h"

namespace dkron::state {
namespace {

// A recovery can recall a job that only the lost servers had in the pipeline. The graph of the run
// then decides about its own steps.
Result<bool> is_left_to_graph(Txn& txn, const store::Root& root, const std::string& parent,
                              const std::string& child) {
  DK_ASSIGN(const ClusterVersion version, txn.cluster_version());
  if (version < kUnreportedStepsVersion) return false;
  DK_ASSIGN(const auto run, find_pipeline(txn.batch(), root));
  if (!run) return false;
  DK_ASSIGN(const auto graph, find_graph(txn.batch(), root.uid(), run->graph_id()));
  return graph != nullptr && !graph->find(parent) && graph->find(child);
}

}  // namespace

Result<bool> gather_parent(Txn& txn, const store::JobDefinition& child, const std::string& parent,
                           const store::Root& root) {
  if (!needs_all(child)) return true;
  const std::string key = store::keys::gathering(child.uid(), root.uid(), root.group());
  DK_ASSIGN(auto stored, txn.find<store::Gathering>(key));
  store::Gathering gathering = stored.value_or(store::Gathering());
  std::set<std::string> there(gathering.parents().begin(), gathering.parents().end());
  there.insert(parent);
  const bool is_whole = std::all_of(child.parents().begin(), child.parents().end(),
                                    [&there](const auto& name) { return there.count(name) != 0; });
  if (is_whole) {
    txn.batch().erase(key);
    return true;
  }
  gathering.mutable_parents()->Assign(there.begin(), there.end());
  txn.put(key, gathering);
  if (stored) return false;
  // Those that will never be complete, because a parent failed, make room for new ones.
  std::vector<std::string> all;
  const std::string rows = store::keys::gatherings_of(child.uid());
  DK_TRY(txn.batch().scan(rows, store::keys::end_of(rows), [&all](std::string_view found, auto) {
    all.emplace_back(found);
    return true;
  }));
  if (all.size() > kGatherings) txn.batch().erase(all.front());
  return false;
}

Result<void> trigger_children(Txn& txn, const EndedRun& ended, const ChildRule& starts) {
  const store::JobState& state = ended.state;
  const store::OpenGroup& run = ended.run;
  const bool has_succeeded = outcome_of(run) == store::RunSummary::SUCCESS;
  store::FollowUp follow_up;
  *follow_up.mutable_root() = root_of(run);
  for (const std::string& name : state.dependent_jobs()) {
    DK_ASSIGN(const auto child, txn.find<store::JobDefinition>(store::keys::definition(name)));
    if (!child || !follows(*child, has_succeeded)) continue;
    if (name == state.name()) {  // Its trigger would be taken for the turn of a queued run.
      DK_ASSIGN(const ClusterVersion version, txn.cluster_version());
      if (version >= kStartRulesVersion) continue;
    }
    DK_ASSIGN(const bool is_left, is_left_to_graph(txn, root_of(run), state.name(), name));
    if (is_left) continue;
    DK_ASSIGN(const bool is_started, starts(*child));
    if (is_started) follow_up.add_children(name);
  }
  if (follow_up.children().empty()) return {};
  follow_up.set_uid(run.uid());
  follow_up.set_group(run.group());
  follow_up.set_job_name(state.name());
  txn.put(store::keys::follow_up(run.uid(), run.group()), follow_up);
  txn.publish(FollowUpOpened{std::move(follow_up)});
  return {};
}

Result<void> trigger_without_pipeline(Txn& txn, const EndedRun& ended) {
  if (!speaks_for_job(ended.run)) return {};
  return trigger_children(txn, ended, [&](const store::JobDefinition& child) {
    return gather_parent(txn, child, ended.state.name(), root_of(ended.run));
  });
}

}  // namespace dkron::state
