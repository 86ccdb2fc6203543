// Runs that outlive an edit or the deletion of their job. Both rules need cluster version 4.
//
// A deleted job's open attempts continue on their nodes. They stay listed until they end, so that a
// new job with the same name or concurrency key does not overlap them.
#include <algorithm>

#include "core/state/applier.h"
#include "domain/model/run_limit.h"
#include "storage/store/keys.h"

namespace dkron::state {

namespace keys = store::keys;

namespace {

// Of one job. Further attempts are not listed, so they do not keep a new job from running.
constexpr int kDeletedRunsLimit = 4'096;

std::string deleted_runs_of(std::uint64_t uid) {
  std::string key(keys::kDeletedRunsByUid);
  keys::append_u64(&key, uid);
  return key;
}

// The rows that list the runs which a job with this name and concurrency key must respect.
std::vector<std::string> rows_of_rivals(const std::string& name, const std::string& key) {
  std::vector<std::string> rows{std::string(keys::kDeletedRunsByName) + name};
  if (!key.empty()) rows.push_back(std::string(keys::kDeletedRunsByKey) + key);
  return rows;
}

std::vector<std::string> rows_listing(const store::DeletedRun& run) {
  std::vector<std::string> rows = rows_of_rivals(run.job_name(), run.concurrency_key());
  rows.push_back(deleted_runs_of(run.uid()));
  return rows;
}

}  // namespace

Result<std::vector<store::OpenGroup>> Applier::groups_to_outlive(const store::JobState& state) {
  std::vector<store::OpenGroup> groups;
  if (state.open_groups() == 0) return groups;
  const auto cluster_state = cluster();
  if (!cluster_state) return fail(cluster_state.error());
  if (cluster_version_of(*cluster_state) < 4) return groups;
  const std::string rows = keys::groups_of(state.uid());
  bool readable = true;
  auto scanned =
      batch_.scan(rows, keys::end_of(rows), [&](std::string_view, std::string_view value) {
        readable =
            groups.emplace_back().ParseFromArray(value.data(), static_cast<int>(value.size()));
        return readable;
      });
  if (!scanned) return fail(scanned.error());
  if (!readable) return fail(ErrorCode::Corrupt, "store: unreadable run row");
  return groups;
}

Result<void> Applier::mark_runs_outdated(const store::JobState& state) {
  auto groups = groups_to_outlive(state);
  if (!groups) return fail(groups.error());
  for (store::OpenGroup& group : *groups) {
    group.set_is_outdated(true);
    put(keys::group(group.uid(), group.group()), group);
  }
  return {};
}

Result<store::DeletedRuns> Applier::list_deleted_runs(const FoundJob& job) {
  const auto groups = groups_to_outlive(job.state);
  if (!groups) return fail(groups.error());
  store::DeletedRuns runs;
  for (const store::OpenGroup& group : *groups) {
    for (const store::Target& target : group.targets()) {
      if (target.phase() != store::Target::OPEN || runs.list_size() == kDeletedRunsLimit) continue;
      store::DeletedRun* run = runs.add_list();
      run->set_uid(group.uid());
      run->set_group(group.group());
      run->set_node(target.node());
      run->set_attempt(target.attempt());
      run->set_journal(target.journal());
      run->set_job_name(job.definition.name());
      run->set_concurrency_key(job.definition.concurrency_key());
      run->set_counts_by_node(job.definition.concurrency_scope() == "node");
    }
  }
  if (runs.list().empty()) return runs;
  for (const std::string& key : rows_listing(runs.list(0))) {
    auto row = find<store::DeletedRuns>(key);
    if (!row) return fail(row.error());
    store::DeletedRuns listed = row->value_or(store::DeletedRuns());
    listed.MergeFrom(runs);
    put(key, listed);
  }
  return runs;
}

Result<store::DeletedRuns> Applier::find_deleted_rivals(const store::JobDefinition& definition) {
  store::DeletedRuns rivals;
  for (const std::string& key : rows_of_rivals(definition.name(), definition.concurrency_key())) {
    const auto row = find<store::DeletedRuns>(key);
    if (!row) return fail(row.error());
    if (*row) rivals.MergeFrom(**row);
  }
  return rivals;
}

Result<void> Applier::replace_deleted_runs(const store::JobDefinition& definition) {
  const auto rivals = find_deleted_rivals(definition);
  if (!rivals) return fail(rivals.error());
  for (const store::DeletedRun& run : rivals->list()) {
    changes_.emplace_back(CancelOrdered{run.uid(), run.job_name(), run.group(), run.node(),
                                        run.attempt(), std::string(model::kReplacedText)});
  }
  return {};
}

Result<bool> Applier::end_deleted_run(const store::DoneCommand& command) {
  const auto is_it = [&command](const store::DeletedRun& run) {
    return run.uid() == command.uid() && run.group() == command.group() &&
           run.node() == command.node() && run.attempt() == command.attempt();
  };
  const auto own = find<store::DeletedRuns>(deleted_runs_of(command.uid()));
  if (!own) return fail(own.error());
  if (!*own) return false;
  const auto run = std::ranges::find_if((*own)->list(), is_it);
  if (run == (*own)->list().end()) return false;
  for (const std::string& key : rows_listing(*run)) {
    auto row = find<store::DeletedRuns>(key);
    if (!row) return fail(row.error());
    store::DeletedRuns listed = row->value_or(store::DeletedRuns());
    auto& list = *listed.mutable_list();
    list.erase(std::remove_if(list.begin(), list.end(), is_it), list.end());
    list.empty() ? batch_.erase(key) : put(key, listed);
  }
  changes_.emplace_back(DeletedRunChanged{*run, false});
  if (auto given = give_turns_after(*run); !given) return fail(given.error());
  return true;
}

// Queued runs that waited for the deleted one may start now.
Result<void> Applier::give_turns_after(const store::DeletedRun& run) {
  auto successor = find_job(run.job_name());
  if (!successor) return fail(successor.error());
  const bool shares_key = *successor && !run.concurrency_key().empty() &&
                          (*successor)->definition.concurrency_key() == run.concurrency_key();
  if (*successor && !shares_key) {
    auto rivals = rivals_of((*successor)->definition, (*successor)->state);
    if (!rivals) return fail(rivals.error());
    if (auto given = give_turns(std::move(*rivals), nullptr); !given) return given;
  }
  if (run.concurrency_key().empty()) return {};
  auto keyed = keyed_jobs(run.concurrency_key());
  if (!keyed) return fail(keyed.error());
  return give_turns(std::move(*keyed), nullptr);
}

}  // namespace dkron::state
