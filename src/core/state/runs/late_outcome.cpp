#include "core/state/runs/late_outcome.h"

#include <algorithm>
#include <utility>

#include "core/state/runs/open_run.h"
#include "core/state/runs/run_outcome.h"

namespace dkron::state {
namespace {

// 0 if it is unknown: a reopened run has only some of its targets.
std::uint32_t target_number_of(const store::OpenGroup& run, const store::Target& target) {
  if (target.number() != 0 || run.is_reopened()) return target.number();
  const auto found = std::ranges::find_if(
      run.targets(), [&target](const store::Target& other) { return &other == &target; });
  DK_ASSERT(found != run.targets().end());
  return static_cast<std::uint32_t>(found - run.targets().begin() + 1);
}

// What the stored executions of the row's target add up to.
Result<std::optional<store::Target>> read_target(Txn& txn, std::uint64_t uid,
                                                 const store::Execution& row) {
  if (row.target_number() == 0) return std::nullopt;
  DK_ASSIGN(const auto run, read_finished_run(txn.batch(), uid, row.group()));
  const auto found = std::ranges::find(run.targets(), row.target_number(), &store::Target::number);
  if (found == run.targets().end()) return std::nullopt;
  return *found;
}

}  // namespace

Result<void> link_attempt(Txn& txn, const store::OpenGroup& run, const store::Target& target,
                          store::Execution* row) {
  if (row->success() && !row->lost() && row->attempt() == 1) return {};
  DK_ASSIGN(const ClusterVersion version, txn.cluster_version());
  if (version >= kRunOutcomeVersion) row->set_target_number(target_number_of(run, target));
  return {};
}

Result<bool> yields_to_late_success(Txn& txn, std::uint64_t uid, const store::Execution& row) {
  if (!row.never_started() || row.attempt() == 1) return false;
  DK_ASSIGN(const auto recorded, read_target(txn, uid, row));
  return recorded && recorded->success();
}

Result<void> correct_target(Txn& txn, const store::Execution& row, store::OpenGroup* run) {
  DK_ASSIGN(const auto recorded, read_target(txn, run->uid(), row));
  if (!recorded) return {};
  for (store::Target& target : *run->mutable_targets()) {
    if (target_number_of(*run, target) != recorded->number()) continue;
    // An open attempt may have started, so its own result decides.
    const store::Target::Phase phase = target.phase();
    if (phase == store::Target::OPEN || (phase != store::Target::FINAL && !recorded->success()))
      return {};
    if (phase == store::Target::WAITING)
      txn.publish(WaitEnded{run->uid(), run->group(), target.node()});
    target.set_phase(store::Target::FINAL);
    target.clear_retry_at();
    target.set_success(recorded->success());
    target.set_http_error(recorded->http_error());
    target.set_canceled_by(recorded->canceled_by());
    break;
  }
  return {};
}

Result<store::RunSummary::Outcome> recorded_outcome(Txn& txn, std::uint64_t uid,
                                                    std::int64_t group) {
  return read_finished_run(txn.batch(), uid, group).transform(outcome_of);
}

Result<std::string> recorded_status(Txn& txn, std::uint64_t uid, std::int64_t group) {
  DK_ASSIGN(const ClusterVersion version, txn.cluster_version());
  DK_ASSIGN(const auto run, read_finished_run(txn.batch(), uid, group));
  // Earlier versions found no failure in a run whose executions all have a retry.
  if (version < kRunOutcomeVersion && run.targets().empty()) return "success";
  return std::string(status_of(run));
}

Result<std::optional<store::RunSummary::Outcome>> find_corrected_outcome(
    Txn& txn, std::uint64_t uid, const store::Execution& result) {
  DK_ASSIGN(const ClusterVersion version, txn.cluster_version());
  DK_ASSIGN(const auto outcome, recorded_outcome(txn, uid, result.group()));
  if (version >= kRunOutcomeVersion) return outcome;
  if (!result.success() || result.has_retry()) return std::nullopt;
  return outcome == store::RunSummary::SUCCESS ? outcome : store::RunSummary::PARTIALLY_FAILED;
}

}  // namespace dkron::state
