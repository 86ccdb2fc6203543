// The scheduler's pause and backlog; see scheduler_pause.h and backlog.h. All commands are
// idempotent.
#include <utility>

#include "core/state/cluster/rules.h"
#include "core/state/cluster/run_reports.h"
#include "core/state/cluster/scheduler_pause.h"
#include "core/state/views.h"
#include "domain/model/rows.h"
#include "storage/store/keys.h"

namespace dkron::state {

namespace {

void put_scheduler(Txn& txn, store::SchedulerState state) {
  state.set_revision(txn.index());
  txn.put(store::keys::kScheduler, state);
  txn.publish(SchedulerChanged{std::move(state)});
}

}  // namespace

Result<void> prepare_pause_scheduler(const PrepareContext& context,
                                     store::PauseSchedulerCommand* command) {
  model::set_time(command->mutable_now(), context.now);
  command->set_by(context.by);
  command->clear_holds_all();
  return {};
}

Result<void> prepare_resume_scheduler(const PrepareContext& context,
                                      store::ResumeSchedulerCommand* command) {
  model::set_time(command->mutable_now(), context.now);
  return {};
}

Result<Outcome> apply_pause_scheduler(Txn& txn, const store::PauseSchedulerCommand& command) {
  // Only a recovery can get here at a lower version.
  store::SetClusterVersionCommand version;
  version.set_version(requirement_of(Kind::PauseScheduler).version);
  DK_TRY(apply_set_cluster_version(txn, version));

  DK_ASSIGN(auto state, read_scheduler(txn.batch()));
  store::SchedulerAnswer answer;
  answer.set_changed(!state.has_pause());
  if (answer.changed()) {
    *state.mutable_pause()->mutable_since() = command.now();
    state.mutable_pause()->set_by(command.by());
  }
  if (command.holds_all()) state.mutable_pause()->set_holds_all(true);
  if (answer.changed() || command.holds_all()) put_scheduler(txn, state);
  *answer.mutable_pause() = state.pause();
  return accept(answer);
}

Result<Outcome> apply_resume_scheduler(Txn& txn, const store::ResumeSchedulerCommand& command) {
  DK_ASSIGN(auto state, read_scheduler(txn.batch()));
  store::SchedulerAnswer answer;
  if (!state.has_pause()) return accept(answer);

  DK_ASSIGN(const bool awaits_reports, awaits_run_reports(txn.batch()));
  if (awaits_reports && model::get_time(command.now()) > model::get_time(state.takeover_at()))
    *state.mutable_takeover_at() = command.now();
  store::SchedulerPause& ended = *answer.mutable_pause();
  ended = state.pause();
  *ended.mutable_until() = command.now();
  ended.set_skips_missed(command.skips_missed());
  state.clear_pause();
  *state.add_past() = ended;
  if (state.past_size() > kPastPausesLimit) state.mutable_past()->DeleteSubrange(0, 1);
  if (command.skips_missed()) *state.mutable_skip_until() = command.now();
  put_scheduler(txn, std::move(state));
  answer.set_changed(true);
  return accept(answer);
}

// Only the next leader needs it, so no change is published.
Result<Outcome> apply_record_backlog(Txn& txn, const store::SchedulerBacklog& backlog) {
  DK_ASSIGN(auto state, read_scheduler(txn.batch()));
  *state.mutable_backlog() = backlog;
  txn.put(store::keys::kScheduler, state);
  return Outcome{};
}

Result<void> record_takeover(Txn& txn, const store::Time& at) {
  DK_ASSIGN(auto state, read_scheduler(txn.batch()));
  *state.mutable_takeover_at() = at;
  put_scheduler(txn, std::move(state));
  return {};
}

}  // namespace dkron::state
