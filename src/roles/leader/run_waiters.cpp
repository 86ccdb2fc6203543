#include "roles/leader/run_waiters.h"

#include <utility>

#include "lib/base/assert.h"

namespace dkron::leader {

void RunWaiters::add(state::StartedRun run, OnRun done) {
  DK_ASSERT(!is_full());
  const std::int64_t group = run.group;
  const bool is_new = waiting_.emplace(group, Waiter{std::move(run), std::move(done)}).second;
  DK_ASSERT(is_new);
}

bool RunWaiters::follow(state::StartedRun run, OnRun done) {
  const std::int64_t group = run.group;
  const std::uint64_t uid = run.job.uid;
  return !is_full() &&
         waiting_.try_emplace(group, Waiter{std::move(run), std::move(done), uid}).second;
}

RunWaiters::OnRun RunWaiters::withdraw(std::int64_t group) {
  const auto waiter = waiting_.find(group);
  if (waiter == waiting_.end()) return nullptr;
  OnRun done = std::move(waiter->second.done);
  waiting_.erase(waiter);
  return done;
}

bool RunWaiters::answer_or_await_start(std::int64_t group) {
  const auto waiter = waiting_.find(group);
  if (waiter == waiting_.end()) return false;
  if (!waiter->second.is_listed && !std::exchange(waiter->second.awaits_start, true)) return true;
  end(waiter);
  return false;
}

void RunWaiters::on_listed(std::int64_t group) {
  const auto waiter = waiting_.find(group);
  if (waiter == waiting_.end()) return;
  waiter->second.is_listed = true;
  if (waiter->second.awaits_start) end(waiter);
}

void RunWaiters::refuse(std::int64_t group, const Error& error) {
  if (const OnRun done = withdraw(group)) done(fail(error));
}

void RunWaiters::give_up(const std::string& why) {
  for (auto& [group, waiter] : std::exchange(waiting_, {})) {
    // Never Unavailable: whoever passed the order on would give it again.
    waiter.done(fail(ErrorCode::OutcomeUnknown, why + (waiter.uid == 0 ? "; the run may still start"
                                                                       : "; the run continues")));
  }
}

void RunWaiters::on_change(const state::AttemptOpened& change) {
  const auto waiter = waiting_.find(change.group);
  if (waiter == waiting_.end()) return;
  waiter->second.uid = change.job->uid;
  if (change.attempt == 1) waiter->second.is_listed = false;
}

void RunWaiters::on_change(const state::AttemptWaiting& change) {
  const auto waiter = waiting_.find(change.run->group());
  if (waiter != waiting_.end()) waiter->second.uid = change.job->uid;
  on_listed(change.run->group());
}

void RunWaiters::on_change(const state::WaitEnded& change) {
  const auto waiter = waiting_.find(change.group);
  if (change.run_complete && waiter != waiting_.end()) end(waiter);
}

void RunWaiters::on_change(const state::AttemptStarted& change) {
  on_listed(change.execution.group);
}

void RunWaiters::on_change(const state::AttemptFinished& change) {
  if (!change.run_complete) return on_listed(change.execution.group);
  const auto waiter = waiting_.find(change.execution.group);
  if (waiter != waiting_.end()) end(waiter);
}

// Its runs are forgotten with it. A waiter whose run is not known yet may be of a job that comes
// under the same name: its outcome decides.
void RunWaiters::on_change(const state::JobDeleted& change) {
  for (auto next = waiting_.begin(); next != waiting_.end();) {
    const auto waiter = next++;
    if (waiter->second.uid == change.uid) end(waiter);
  }
}

void RunWaiters::end(Waiting::iterator waiter) {
  const OnRun done = std::move(waiter->second.done);
  state::StartedRun run = std::move(waiter->second.run);
  waiting_.erase(waiter);
  done(std::move(run));
}

}  // namespace dkron::leader
