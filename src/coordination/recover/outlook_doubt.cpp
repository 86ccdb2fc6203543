// Which work of an outlook the recovery leaves in doubt (state/start/doubt.h). A plan knows only
// the servers that are lost, and assumes that every agent reports.
#include <algorithm>

#include "coordination/recover/outlook.h"
#include "core/state/pipelines/pipeline.h"
#include "core/state/pipelines/pipeline_rows.h"
#include "core/state/start/doubt.h"
#include "core/state/typed_rows.h"
#include "core/state/views.h"
#include "lib/base/try.h"
#include "reports.pb.h"

namespace dkron::recover {
namespace {

Result<void> read_next_steps(const store::Reader& rows, Outlook* outlook) {
  std::vector<std::string> steps;
  std::set<std::string> known;
  const auto add = [&](const std::string& job) {
    if (steps.size() < kOutlookJobsLimit && known.insert(job).second) steps.push_back(job);
  };
  const auto add_children = [&](const std::string& name) -> Result<void> {
    DK_ASSIGN(const auto job, state::find_job_rows(rows, name));
    if (job) std::ranges::for_each(job->state.dependent_jobs(), add);
    return {};
  };
  for (const runner::DueJob& due : outlook->due_jobs) DK_TRY(add_children(due.name));
  // The list grows meanwhile.
  for (std::size_t next = 0; next < steps.size();) DK_TRY(add_children(std::string(steps[next++])));
  DK_ASSIGN(const auto active, state::list_all_active_runs(rows));
  for (const state::ActiveRun& run : active) {
    if (steps.size() == kOutlookJobsLimit) break;
    DK_ASSIGN(const auto pipeline, state::Pipeline::find(rows, run.root));
    for (state::StepId id = 0; pipeline && id < pipeline->graph().size(); ++id) {
      if (state::is_untriggered(pipeline->phase(id))) add(pipeline->graph()[id].job());
    }
  }
  for (const std::string& job : steps) outlook->steps.push_back({job, "child run", false, true});
  return {};
}

}  // namespace

Result<void> read_hosts(const store::Reader& rows, const std::vector<raft::Server>& servers,
                        Outlook* outlook) {
  DK_ASSIGN(const auto cluster, state::read_cluster(rows));
  outlook->derives_doubt = state::cluster_version_of(cluster) >= state::kSafeDefaultsVersion;
  if (!outlook->derives_doubt) return {};
  DK_TRY(read_next_steps(rows, outlook));
  std::vector<store::RosterNode> nodes;
  for (const raft::Server& server : servers) {
    DK_ASSIGN(const auto node, state::find_message<store::RosterNode>(
                                   rows, std::string(state::kRosterRows) + server.node_name));
    nodes.push_back(node.value_or(store::RosterNode()));
    nodes.back().set_name(server.node_name);
    nodes.back().set_is_unknown(!node);
  }
  std::set<std::string> jobs;
  for (const runner::DueJob& due : outlook->due_jobs) jobs.insert(due.name);
  for (const auto* runs : {&outlook->pending, &outlook->steps}) {
    for (const Outlook::Pending& run : *runs) jobs.insert(run.job);
  }
  for (const std::string& name : jobs) {
    DK_ASSIGN(const auto job,
              state::read_message<store::JobDefinition>(rows, store::keys::definition(name)));
    for (const store::RosterNode& node : nodes) {
      if (state::could_run(node, job)) outlook->hosts[name].insert(node.name());
    }
  }
  return {};
}

void mark_doubt(const std::vector<raft::Server>& lost, Instant until, Outlook* outlook) {
  if (!outlook->derives_doubt) return;
  // The agents of a lost region are lost too.
  const auto could_have_run = [&](const std::string& job) {
    const auto hosts = outlook->hosts.find(job);
    return outlook->takeover ||
           (hosts != outlook->hosts.end() && std::ranges::any_of(lost, [&](const auto& server) {
              return hosts->second.contains(server.node_name);
            }));
  };
  for (runner::DueJob& due : outlook->due_jobs) {
    if (due.first_due > until || !could_have_run(due.name)) continue;
    due.may_have_run = true;
    // With a stated end, the later ones of several times follow the job's policy.
    if (outlook->stopped_at.is_zero() || due.due_count == 1) due.runs = 0;
    outlook->deadlines.erase(due.name);
  }
  for (auto* runs : {&outlook->pending, &outlook->steps}) {
    for (Outlook::Pending& run : *runs)
      run.may_have_run |= run.due_at <= until && could_have_run(run.job);
  }
}

}  // namespace dkron::recover
