// Canceling the runs of a job that have not been launched: the one in its queue, those whose turn
// has come, and the steps that have been triggered.
#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "core/state/pipelines/rules.h"
#include "core/state/runs/rules.h"
#include "domain/model/rows.h"

namespace dkron::state {
namespace {

// Each can finish a pipeline run. Part of the replicated semantics.
constexpr std::size_t kTriggersCanceledAtOnce = 128;

void remove_child(Txn& txn, const std::string& name, store::FollowUp* row) {
  auto& names = *row->mutable_children();
  names.erase(std::ranges::find(names, name));
  const std::string key = store::keys::follow_up(row->uid(), row->group());
  names.empty() ? txn.batch().erase(key) : txn.put(key, *row);
}

// Removes the job from its follow-ups, and returns those.
Result<std::vector<store::FollowUp>> take_follow_ups(Txn& txn, const FoundJob& job) {
  const std::string& name = job.state.name();
  std::vector<store::FollowUp> taken;
  const auto add = [&](std::string_view, store::FollowUp&& row) {
    if (std::ranges::contains(row.children(), name)) taken.push_back(std::move(row));
    return taken.size() < kTriggersCanceledAtOnce;
  };
  // The triggers of a step are stored under the roots of its pipeline runs.
  const bool is_child = !model::parents_of(job.definition).empty();
  DK_TRY(scan_rows<store::FollowUp>(
      txn.batch(), store::keys::follow_up(is_child ? 0 : job.state.uid(), INT64_MIN),
      store::keys::follow_up(is_child ? UINT64_MAX : job.state.uid(), INT64_MAX), add));
  for (store::FollowUp& row : taken) remove_child(txn, name, &row);
  return taken;
}

// `queued` is the state of the job, or a follow-up. A step is only added to `roots`.
template <class Row>
Result<void> end_queued_run(Txn& txn, const Row& queued, Instant now, store::JobState* state,
                            std::vector<store::Root>* roots) {
  if (queued.has_queued_root()) roots->push_back(queued.queued_root());
  if (!queued.has_queued_instant()) return {};
  const Instant time = model::get_time(queued.queued_instant());
  txn.publish(
      InstantsSkipped{state->uid(), state->name(), store::LedgerRow::DEQUEUED, 1, time, time});
  return settle_queued(txn, queued.queued_instant(), store::LedgerRow::DEQUEUED, 0, now, state);
}

Result<void> end_dequeued_step(Txn& txn, const store::Root& root, const std::string& job,
                               Instant now) {
  DK_ASSIGN(auto run, txn.read<store::PipelineRun>(pipeline_key(root)));
  *run.mutable_root() = root;
  const store::PipelineStep step = skipped_step(job, store::LedgerRow::DEQUEUED);
  // skip_step() records the step of a backfill.
  if (!run.is_backfill()) DK_TRY(record_unstarted_step(txn, run, step, now));
  return skip_step(txn, root, job, step.reason(), now);
}

}  // namespace

Result<bool> withdraw_trigger(Txn& txn, const store::Root& root, const std::string& name) {
  DK_ASSIGN(auto job, txn.find_job(name));
  if (!job) return false;
  auto& [definition, state] = *job;
  const auto is_its_root = [&root](const store::Root& other) {
    return other.uid() == root.uid() && other.group() == root.group();
  };
  if (state.is_queued() && is_its_root(state.queued_root())) {
    stop_waiting(&state);
    txn.put_state(definition, &state);
    return true;
  }
  std::optional<store::FollowUp> found;
  const auto look = [&](std::string_view, store::FollowUp&& row) {
    if (is_its_root(row.job_name() == name ? row.queued_root() : row.root()) &&
        std::ranges::contains(row.children(), name))
      found = std::move(row);
    return !found;
  };
  // A trigger is stored under its root, and a turn under its job.
  for (const std::uint64_t uid : {root.uid(), state.uid()}) {
    if (!found)
      DK_TRY(scan_rows<store::FollowUp>(txn.batch(), store::keys::follow_up(uid, INT64_MIN),
                                        store::keys::follow_up(uid, INT64_MAX), look));
  }
  if (!found) return false;
  remove_child(txn, name, &*found);
  if (found->job_name() != name) return true;
  DK_TRY(give_turns(txn, definition, &state));
  txn.put_state(definition, &state);
  return true;
}

Result<void> cancel_queued_runs(Txn& txn, std::uint64_t uid, Instant now,
                                store::CancelRunsAnswer* answer) {
  DK_ASSERT(answer->dequeued() == 0);
  DK_ASSIGN(auto job, txn.find_job(uid));
  if (!job) return {};
  auto& [definition, state] = *job;
  DK_ASSIGN(const auto follow_ups, take_follow_ups(txn, *job));
  answer->set_is_dequeuing(follow_ups.size() == kTriggersCanceledAtOnce);
  answer->set_dequeued(static_cast<std::uint32_t>(follow_ups.size() + (state.is_queued() ? 1 : 0)));
  if (answer->dequeued() == 0) return {};
  std::vector<store::Root> roots;
  DK_TRY(end_queued_run(txn, state, now, &state, &roots));
  stop_waiting(&state);
  bool had_turn = false;
  for (const store::FollowUp& follow_up : follow_ups) {
    if (follow_up.job_name() == state.name()) {
      had_turn = true;
      DK_TRY(end_queued_run(txn, follow_up, now, &state, &roots));
    } else if (follow_up.has_root()) {
      roots.push_back(follow_up.root());
    }
  }
  if (had_turn) DK_TRY(give_turns(txn, definition, &state));
  txn.put_state(definition, &state);
  for (const store::Root& root : roots) DK_TRY(end_dequeued_step(txn, root, state.name(), now));
  return {};
}

}  // namespace dkron::state
