// The two facts from which doubt is derived (start/doubt.h), and the roster that one starts from.
#include <algorithm>
#include <set>
#include <utility>

#include "core/state/cluster/run_reports.h"
#include "core/state/machine.h"
#include "core/state/reports/report_filter.h"
#include "core/state/reports/rules.h"
#include "core/state/start/doubt.h"
#include "core/state/views.h"
#include "domain/model/rows.h"

namespace dkron::state {
namespace {

// What is left of an earlier recovery keeps the end of its own lost history.
Result<void> keep_earlier_nodes(Txn& txn, const store::SchedulerState& scheduler, Instant now) {
  Instant until =
      std::max(model::get_time(scheduler.lost().until()), model::get_time(scheduler.takeover_at()));
  const bool is_still_paused =
      scheduler.has_pause() && model::get_time(scheduler.pause().since()) <=
                                   model::get_time(scheduler.lost().recovered_at());
  if (is_still_paused) until = now;
  DK_ASSIGN(auto nodes, list_messages<store::RosterNode>(txn.batch(), kUnreportedRows));
  for (store::RosterNode& node : nodes) {
    if (!node.has_until()) model::set_time(node.mutable_until(), until);
    const std::string key = unreported_key(node.name(), node.journal());
    const bool is_forgotten = now - model::get_time(node.until()) > kLedgerAgeLimit;
    is_forgotten ? txn.batch().erase(key) : txn.put(key, node);
  }
  return {};
}

Result<std::vector<store::RosterNode>> list_nodes_to_report(Txn& txn,
                                                            const store::Recovery& recovery) {
  DK_ASSIGN(auto nodes, list_messages<store::RosterNode>(txn.batch(), kRosterRows));
  std::set<std::string> known(recovery.new_voters().begin(), recovery.new_voters().end());
  known.insert({recovery.node(), recovery.old_node()});
  for (const auto& follower : recovery.followers()) known.insert(follower.name());
  for (store::RosterNode& node : nodes) {
    known.insert(node.name());
    if (node.name() == recovery.old_node()) node.set_name(recovery.node());
  }
  for (const std::string& voter : recovery.old_voters()) {
    if (known.contains(voter)) continue;
    store::RosterNode& node = nodes.emplace_back();
    node.set_name(voter);
    node.set_is_unknown(true);
  }
  return nodes;
}

// Their clock may have been a little ahead of that of the recovery.
Result<Instant> find_last_open_launch(Txn& txn, Instant recovered_at) {
  Instant last;
  DK_TRY(scan_prefix<store::OpenGroup>(txn.batch(), "g/", [&](auto, const store::OpenGroup& run) {
    const Instant launched_at = Instant::from_unix_nanos(run.group());
    if (launched_at <= recovered_at + kClockBack) last = std::max(last, launched_at);
    return true;
  }));
  return last;
}

// Returns false if the limit leaves no room for the journal's jobs.
Result<bool> add_unclear_jobs(Txn& txn, const store::RecordJournalsCommand::Journal& journal) {
  if (journal.unclear_jobs().empty()) return true;
  DK_ASSIGN(auto reports, txn.read<store::RunReports>(kRunReportsKey));
  std::set<std::uint64_t> jobs(reports.unclear_jobs().begin(), reports.unclear_jobs().end());
  jobs.insert(journal.unclear_jobs().begin(), journal.unclear_jobs().end());
  if (jobs.size() > kRepairedJobsLimit) return false;
  reports.mutable_unclear_jobs()->Assign(jobs.begin(), jobs.end());
  txn.put(kRunReportsKey, reports);
  return true;
}

}  // namespace

Result<Outcome> apply_update_roster(Txn& txn, const store::UpdateRosterCommand& command) {
  for (const store::RosterNode& node : command.nodes())
    txn.put(std::string(kRosterRows) + node.name(), node);
  for (const std::string& name : command.removed())
    txn.batch().erase(std::string(kRosterRows) + name);
  return Outcome{};
}

Result<void> record_lost_history(Txn& txn, const store::Recovery& recovery, Instant decided_until,
                                 Instant earlier_until) {
  // The cluster version may be raised while work from before the recovery is still waiting.
  DK_ASSIGN(const ClusterVersion version, txn.cluster_version());
  if (version < kSafeDefaultsVersion && !recovery.has_stopped_at()) return {};
  DK_ASSIGN(const auto nodes, list_nodes_to_report(txn, recovery));
  DK_ASSIGN(auto scheduler, read_scheduler(txn.batch()));
  // Without any known node, nothing could be derived, and the rules of a takeover still apply.
  if (nodes.empty() && !scheduler.has_lost()) return {};
  const Instant at = model::get_time(recovery.at());
  DK_TRY(keep_earlier_nodes(txn, scheduler, at));
  for (const store::RosterNode& node : nodes)
    txn.put(unreported_key(node.name(), node.journal()), node);

  DK_ASSIGN(const Instant last_launch, find_last_open_launch(txn, at));
  const Instant stopped_at =
      recovery.has_stopped_at() ? model::get_time(recovery.stopped_at()) : at;
  const Instant until = std::max({stopped_at, decided_until, last_launch});
  store::LostHistory& lost = *scheduler.mutable_lost();
  model::set_time(lost.mutable_since(), decided_until);
  model::set_time(lost.mutable_until(), until);
  model::set_time(lost.mutable_recovered_at(), std::max(at, until));
  model::set_time(lost.mutable_earlier_until(), earlier_until);
  lost.set_index(txn.index());
  txn.put(store::keys::kScheduler, scheduler);
  return {};
}

Result<Outcome> apply_record_journals(Txn& txn, const store::RecordJournalsCommand& command) {
  DK_ASSIGN(auto scheduler, read_scheduler(txn.batch()));
  if (!scheduler.has_lost()) return Outcome{};
  bool has_results = false;
  for (const auto& journal : command.journals()) {
    // The time that the operator has stated is wrong, so it says nothing.
    if (model::get_time(journal.last_launch()) > model::get_time(scheduler.lost().until())) {
      *scheduler.mutable_lost()->mutable_until() = scheduler.lost().recovered_at();
      txn.put(store::keys::kScheduler, scheduler);
    }
    const std::string key = unreported_key(journal.node(), journal.id());
    DK_ASSIGN(auto node, txn.find<store::RosterNode>(key));
    if (!node || node->is_unknown()) continue;
    if (command.has_results()) {
      DK_ASSIGN(const bool fits, add_unclear_jobs(txn, journal));
      if (fits) txn.batch().erase(key);
      has_results |= fits;
    } else if (!node->has_until()) {  // A recall does not reach back to an earlier recovery.
      node->set_is_recalled(true);
      txn.put(key, *node);
    }
  }
  if (has_results) DK_TRY(resolve_all_doubt(txn, model::get_time(command.now())));
  return Outcome{};
}

}  // namespace dkron::state
