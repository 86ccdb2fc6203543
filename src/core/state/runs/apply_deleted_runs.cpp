// Runs that outlive an edit or the deletion of their job. Both rules need cluster version 4.
//
// A deleted job's open attempts continue on their nodes. They stay listed until they end, so that a
// new job with the same name or concurrency key does not overlap them.
#include <algorithm>

#include "core/state/runs/rules.h"
#include "domain/model/run_limit.h"
#include "storage/store/keys.h"

namespace dkron::state {

namespace keys = store::keys;

namespace {

// Of one job. Further attempts are not listed, so they do not keep a new job from running.
constexpr int kDeletedRunsLimit = 4'096;

constexpr ClusterVersion kKeptCancellationVersion = 11;

std::string deleted_runs_of(std::uint64_t uid) {
  std::string key(keys::kDeletedRunsByUid);
  keys::append_u64(&key, uid);
  return key;
}

std::vector<std::string> rows_listing(const store::DeletedRun& run) {
  std::vector<std::string> rows = deleted_rival_rows(run.job_name(), run.concurrency_key());
  rows.push_back(deleted_runs_of(run.uid()));
  return rows;
}

// Queued runs that waited for the deleted one may start now.
Result<void> give_turns_after(Txn& txn, const store::DeletedRun& run) {
  DK_ASSIGN(auto successor, txn.find_job(run.job_name()));
  const bool shares_key = successor && !run.concurrency_key().empty() &&
                          successor->definition.concurrency_key() == run.concurrency_key();
  if (successor && !shares_key) {
    DK_ASSIGN(auto rivals, rivals_of(txn.batch(), successor->definition, successor->state));
    DK_TRY(give_turns(txn, std::move(rivals), nullptr));
  }
  if (run.concurrency_key().empty()) return {};
  DK_ASSIGN(auto keyed, keyed_jobs(txn.batch(), run.concurrency_key()));
  return give_turns(txn, std::move(keyed), nullptr);
}

}  // namespace

Result<std::vector<store::OpenGroup>> groups_to_outlive(Txn& txn, const store::JobState& state) {
  if (state.open_groups() == 0) return {};
  DK_ASSIGN(const ClusterVersion version, txn.cluster_version());
  if (version < 4) return {};
  return list_messages<store::OpenGroup>(txn.batch(), keys::groups_of(state.uid()));
}

Result<void> mark_runs_outdated(Txn& txn, const store::JobState& state) {
  DK_ASSIGN(auto groups, groups_to_outlive(txn, state));
  for (store::OpenGroup& group : groups) {
    group.set_is_outdated(true);
    txn.put(keys::group(group.uid(), group.group()), group);
  }
  return {};
}

Result<store::DeletedRuns> list_deleted_runs(Txn& txn, const FoundJob& job) {
  DK_ASSIGN(const auto groups, groups_to_outlive(txn, job.state));
  DK_ASSIGN(const ClusterVersion version, txn.cluster_version());
  store::DeletedRuns runs;
  for (const store::OpenGroup& group : groups) {
    for (const store::Target& target : group.targets()) {
      if (target.phase() != store::Target::OPEN || runs.list_size() == kDeletedRunsLimit) continue;
      store::DeletedRun* run = runs.add_list();
      run->set_uid(group.uid());
      run->set_group(group.group());
      run->set_node(target.node());
      run->set_attempt(target.attempt());
      run->set_journal(target.journal());
      run->set_pool(target.pool());
      if (version >= kKeptCancellationVersion) run->set_canceled_by(target.canceled_by());
      run->set_job_name(job.definition.name());
      run->set_concurrency_key(job.definition.concurrency_key());
      run->set_counts_by_node(job.definition.concurrency_scope() == "node");
    }
  }
  if (runs.list().empty()) return runs;
  for (const std::string& key : rows_listing(runs.list(0))) {
    DK_ASSIGN(auto listed, txn.read<store::DeletedRuns>(key));
    listed.MergeFrom(runs);
    txn.put(key, listed);
  }
  return runs;
}

Result<void> replace_deleted_runs(Txn& txn, const store::JobDefinition& definition) {
  DK_ASSIGN(const auto rivals, find_deleted_rivals(txn.batch(), definition));
  for (const store::DeletedRun& run : rivals.list()) {
    txn.publish(CancelOrdered{run.uid(), run.job_name(), run.group(), run.node(), run.attempt(),
                              std::string(model::kReplacedText)});
  }
  return {};
}

Result<bool> end_deleted_run(Txn& txn, const store::DoneCommand& command) {
  const auto is_it = [&command](const store::DeletedRun& run) {
    return run.uid() == command.uid() && run.group() == command.group() &&
           run.node() == command.node() && run.attempt() == command.attempt();
  };
  DK_ASSIGN(const auto own, txn.find<store::DeletedRuns>(deleted_runs_of(command.uid())));
  if (!own) return false;
  const auto run = std::ranges::find_if(own->list(), is_it);
  if (run == own->list().end()) return false;
  for (const std::string& key : rows_listing(*run)) {
    DK_ASSIGN(auto listed, txn.read<store::DeletedRuns>(key));
    auto& list = *listed.mutable_list();
    list.erase(std::remove_if(list.begin(), list.end(), is_it), list.end());
    list.empty() ? txn.batch().erase(key) : txn.put(key, listed);
  }
  txn.publish(DeletedRunChanged{*run, false});
  DK_TRY(give_turns_after(txn, *run));
  return true;
}

}  // namespace dkron::state
