// What an edit of a job does to its waiting runs, which will start with the new definition.
#include <algorithm>

#include "core/state/runs/open_run.h"
#include "core/state/runs/rules.h"
#include "core/state/runs/slot_waits.h"
#include "domain/model/rows.h"
#include "domain/model/twin_messages.h"
#include "storage/store/keys.h"

namespace dkron::state {
namespace {

bool has_waiting_target(const store::OpenGroup& run) {
  return std::ranges::contains(run.targets(), store::Target::WAITING, &store::Target::phase);
}

bool is_time_withdrawn(const model::Job& before, const model::Job& job, Instant time) {
  const auto is_one_off = [](const model::Job& one) {
    return model::is_one_time_schedule(one.schedule) || model::has_only_fixed_times(one);
  };
  return (!before.has_same_schedule(job) && (is_one_off(before) || is_one_off(job))) ||
         time < job.starts_at || (!job.expires_at.is_zero() && time > job.expires_at);
}

bool excludes_more(const model::Job& before, const model::Job& job) {
  const auto may_overlap = [](const model::Job& one) {
    return one.concurrency.empty() || one.concurrency == "allow";
  };
  return !may_overlap(job) &&
         (may_overlap(before) || before.concurrency_key != job.concurrency_key ||
          before.concurrency_scope != job.concurrency_scope);
}

// The leader then ends the wait.
void withdraw_waiting_run(store::OpenGroup* run) {
  if (is_automatic(*run)) return run->set_is_replaced(true);
  for (store::Target& target : *run->mutable_targets()) {
    if (target.canceled_by().empty()) target.set_canceled_by("an edit of the job");
  }
}

}  // namespace

Result<void> update_waiting(Txn& txn, const store::JobDefinition& previous,
                            const store::JobDefinition& definition, const store::JobState& state) {
  txn.open_groups().set_deferring(false);
  DK_ASSIGN(auto runs, groups_to_outlive(txn, state));
  if (std::ranges::none_of(runs, has_waiting_target)) return {};
  const model::Job before = model::to_job(previous, state);
  const auto job = std::make_shared<const model::Job>(model::to_job(definition, state));
  const JobFacts facts = facts_of(definition, state);
  DK_ASSIGN(const auto rivals, rivals_of(txn.batch(), definition, state));
  bool is_taken = !std::ranges::all_of(runs, is_unstarted) ||
                  std::ranges::any_of(rivals, [&](const FoundJob& rival) {
                    return rival.state.uid() != state.uid() && rival.state.open_groups() > 0;
                  });
  const auto is_unwanted = [&](const store::OpenGroup& run) {
    if (run.kind() == store::OpenGroup::MANUAL)
      return !model::check_run(job->inputs, model::get_inputs(run));
    if (is_scheduled(run) && is_time_withdrawn(before, *job, model::get_time(run.scheduled_at())))
      return true;
    return excludes_more(before, *job) && std::exchange(is_taken, true);
  };
  for (store::OpenGroup& run : runs) {
    if (!has_waiting_target(run)) continue;
    const bool is_withdrawn = is_unstarted(run) && is_unwanted(run);
    if (is_withdrawn) withdraw_waiting_run(&run);
    if (is_withdrawn || before.pool != job->pool) {
      for (store::Target& target : *run.mutable_targets()) {
        if (target.phase() == store::Target::WAITING) target.set_pool(job->pool);
      }
      txn.open_groups().put(run);
      DK_TRY(show_wait_in_ledger(txn, run));
    }
    for (AttemptWaiting& attempt : waiting_attempts(job, facts, run))
      txn.publish(std::move(attempt));
  }
  return {};
}

}  // namespace dkron::state
