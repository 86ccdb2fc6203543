#include "core/state/start/rivals.h"

#include <algorithm>
#include <utility>

#include "core/state/typed_rows.h"
#include "domain/model/rows.h"

namespace dkron::state {
namespace {

void add_deleted_runs(const store::JobDefinition& definition, const store::DeletedRuns& deleted,
                      Taken* taken) {
  for (const store::DeletedRun& run : deleted.list()) {
    const bool is_own = run.job_name() == definition.name();
    const Holder holder{is_own ? "" : run.job_name(), run.group()};
    if (counts_by_node(definition) && (is_own || run.counts_by_node())) {
      taken->nodes.emplace(run.node(), holder);
    } else {
      taken->everywhere = holder;
    }
  }
}

// One of the jobs whose runs count. `name` is empty for the job that asks.
struct RivalJob {
  const store::JobState& state;
  std::string name;
  bool shares_nodes = false;
  bool is_passed = false;  // See waits_for_active_run().
};

Result<void> add_open_runs(const store::Reader& reader, const RivalJob& rival, Taken* taken) {
  const auto add = [&](std::string_view, const store::OpenGroup& run) {
    const Holder holder{rival.name, run.group(),
                        run.kind() == store::OpenGroup::BACKFILL || run.finishes_owed()};
    if (!rival.shares_nodes) {
      taken->everywhere = holder;
      return false;
    }
    for (const store::Target& target : run.targets()) {
      if (target.phase() != store::Target::FINAL) taken->nodes.emplace(target.node(), holder);
    }
    return true;
  };
  return scan_prefix<store::OpenGroup>(reader, store::keys::groups_of(rival.state.uid()), add);
}

// `row` is a store::JobState or a store::FollowUp.
template <class Row>
std::optional<Instant> find_queued_time(const Row& row) {
  if (row.has_queued_instant()) return model::get_time(row.queued_instant());
  return row.has_queued_at() ? std::optional(model::get_time(row.queued_at())) : std::nullopt;
}

Result<void> add_queued_runs(const store::Reader& reader, const RivalJob& rival,
                             std::vector<QueuedRun>* queued) {
  if (rival.state.is_queued() && !rival.is_passed) {
    queued->push_back({rival.state.queue_ticket(), rival.name, false, rival.shares_nodes,
                       find_queued_time(rival.state)});
  }
  DK_ASSIGN(const auto turns, read_turns(reader, rival.state.uid()));
  for (const store::FollowUp& turn : turns) {
    const auto ticket = -static_cast<std::uint64_t>(turn.group());
    queued->push_back({ticket, rival.name, true, rival.shares_nodes, find_queued_time(turn)});
  }
  return {};
}

}  // namespace

bool excludes_others(const store::JobDefinition& definition) {
  const Concurrency policy = concurrency_of(definition);
  return policy == Concurrency::Forbid || policy == Concurrency::Queue;
}

Result<Rivals> read_rivals(const store::Reader& reader, const store::JobDefinition& definition,
                           const store::JobState& state) {
  Rivals rivals;
  const RivalJob own{state, "", counts_by_node(definition),
                     waits_for_active_run(definition, state)};
  if (concurrency_of(definition) == Concurrency::Allow) {
    if (definition.max_active_runs() != 0) DK_TRY(add_queued_runs(reader, own, &rivals.queued));
    return rivals;
  }
  DK_ASSIGN(const auto deleted, find_deleted_rivals(reader, definition));
  DK_ASSIGN(const auto keyed, keyed_jobs(reader, definition.concurrency_key()));
  std::vector<RivalJob> jobs;
  if (definition.concurrency_key().empty()) jobs.push_back(own);
  for (const FoundJob& job : keyed) {
    const bool shares_nodes = own.shares_nodes && counts_by_node(job.definition);
    const RivalJob other{job.state, job.definition.name(), shares_nodes,
                         waits_for_active_run(job.definition, job.state)};
    jobs.push_back(job.state.uid() == state.uid() ? own : other);
  }

  rivals.has_open_runs = !deleted.list().empty();
  bool is_settled = !excludes_others(definition);
  if (!is_settled) add_deleted_runs(definition, deleted, &rivals.taken);
  for (const RivalJob& job : jobs) {
    DK_TRY(add_queued_runs(reader, job, &rivals.queued));
    if (job.state.open_groups() == 0) continue;
    rivals.has_open_runs = true;
    if (!is_settled) DK_TRY(add_open_runs(reader, job, &rivals.taken));
    is_settled = is_settled || rivals.taken.everywhere.has_value();
  }
  std::ranges::stable_sort(rivals.queued, {}, &QueuedRun::ticket);
  return rivals;
}

Result<Taken> read_taken(const store::Reader& reader, const store::JobDefinition& definition,
                         const store::JobState& state) {
  DK_ASSIGN(auto rivals, read_rivals(reader, definition, state));
  return std::move(rivals.taken);
}

std::optional<Holder> avoid_taken_nodes(const Taken& taken, const std::vector<RunTarget>& others,
                                        std::vector<RunTarget>* targets) {
  if (taken.nodes.empty()) return std::nullopt;
  std::optional<Holder> holder;
  std::vector<RunTarget> free;
  for (const RunTarget& target : *targets) {
    const auto found = taken.nodes.find(target.node);
    if (found == taken.nodes.end()) {
      free.push_back(target);
    } else if (!holder) {
      holder = found->second;
    }
  }
  for (const RunTarget& other : others) {
    if (free.size() >= targets->size()) break;
    const bool is_chosen = std::ranges::contains(free, other.node, &RunTarget::node);
    if (!taken.nodes.contains(other.node) && !is_chosen) free.push_back(other);
  }
  *targets = std::move(free);
  return targets->empty() ? holder : std::nullopt;
}

bool waits_for_active_run(const store::JobDefinition& definition, const store::JobState& state) {
  return state.has_queued_instant() && is_at_active_limit(definition, state);
}

Result<std::vector<FoundJob>> keyed_jobs(const store::Reader& reader, const std::string& key) {
  std::vector<FoundJob> jobs;
  if (key.empty()) return jobs;
  DK_ASSIGN(const auto row, read_message<store::KeyedJobs>(reader, store::keys::keyed_jobs(key)));
  for (const std::uint64_t uid : row.uids()) {
    DK_ASSIGN(auto job, find_job_rows(reader, uid));
    if (job) jobs.push_back(std::move(*job));
  }
  return jobs;
}

Result<std::vector<FoundJob>> rivals_of(const store::Reader& reader,
                                        const store::JobDefinition& definition,
                                        const store::JobState& state) {
  if (definition.concurrency_key().empty()) return std::vector<FoundJob>{{definition, state}};
  DK_ASSIGN(auto jobs, keyed_jobs(reader, definition.concurrency_key()));
  for (FoundJob& job : jobs) {
    if (job.state.uid() == state.uid()) job = {definition, state};
  }
  return jobs;
}

Result<std::vector<store::FollowUp>> read_turns(const store::Reader& reader, std::uint64_t uid) {
  std::vector<store::FollowUp> turns;
  DK_TRY(scan_rows<store::FollowUp>(reader, store::keys::follow_up(uid, INT64_MIN),
                                    store::keys::follow_up(uid, 0),
                                    [&turns](std::string_view, store::FollowUp&& turn) {
                                      turns.push_back(std::move(turn));
                                      return true;
                                    }));
  return turns;
}

std::vector<std::string> deleted_rival_rows(const std::string& name, const std::string& key) {
  std::vector<std::string> rows{std::string(store::keys::kDeletedRunsByName) + name};
  if (!key.empty()) rows.push_back(std::string(store::keys::kDeletedRunsByKey) + key);
  return rows;
}

Result<store::DeletedRuns> find_deleted_rivals(const store::Reader& reader,
                                               const store::JobDefinition& definition) {
  store::DeletedRuns rivals;
  for (const std::string& key :
       deleted_rival_rows(definition.name(), definition.concurrency_key())) {
    DK_ASSIGN(const auto row, find_message<store::DeletedRuns>(reader, key));
    if (row) rivals.MergeFrom(*row);
  }
  return rivals;
}

}  // namespace dkron::state
