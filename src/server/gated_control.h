// GatedControl: refuses the writes that the committed cluster version does not allow, and passes
// the others on (implements state::Control). Main loop's thread.
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/task_loop.h"
#include "cluster/version_gate.h"
#include "state/command_table.h"
#include "state/control.h"

namespace dkron::server {

class GatedControl final : public state::Control {
 public:
  // A new cluster raises its version moments after it is ready, so a write that needs the new
  // version waits for that instead of failing. Beyond these limits it is refused.
  static constexpr Duration kRaisePoll = milliseconds(50);
  static constexpr int kRaisePolls = 40;
  static constexpr std::size_t kWaitingLimit = 64;

  GatedControl(TaskLoop& loop, state::Control& next, const cluster::VersionGate& gate)
      : next_(next), gate_(gate), timer_(loop.make_timer()) {}

  void set_job(model::Job job, state::SetJobOptions options, state::OnJob done) override {
    if (admits(state::requirement_to_save(job), done))
      next_.set_job(std::move(job), std::move(options), std::move(done));
  }
  void restore_jobs(std::vector<model::Job> jobs, state::Repeatable repeatable,
                    state::OnDone done) override {
    state::Requirement highest;
    for (const model::Job& job : jobs) highest.raise_to(state::requirement_to_save(job));
    if (admits(highest, done)) next_.restore_jobs(std::move(jobs), repeatable, std::move(done));
  }
  void submit(state::Write write, state::OnWritten done) override {
    submit_or_wait({std::move(write), std::move(done)});
  }
  void restore(state::RestoreStep step, state::OnDone done) override {
    if (admits(state::requirement_of(step), done)) next_.restore(std::move(step), std::move(done));
  }

  // These exist since version 1 and carry no job definition.
  void delete_job(std::string name, state::WriteOptions options, state::OnDone done) override {
    next_.delete_job(std::move(name), std::move(options), std::move(done));
  }
  void toggle_job(std::string name, state::ToggleWish wish, state::WriteOptions options,
                  state::OnJob done) override {
    next_.toggle_job(std::move(name), wish, std::move(options), std::move(done));
  }
  void delete_executions(std::string name, state::WriteOptions options,
                         state::OnDone done) override {
    next_.delete_executions(std::move(name), std::move(options), std::move(done));
  }
  void run_job(std::string name, state::RunOptions options, OnRun done) override {
    next_.run_job(std::move(name), std::move(options), std::move(done));
  }
  void cancel_runs(state::CancelWish wish, OnCount done) override {
    next_.cancel_runs(std::move(wish), std::move(done));
  }
  bool is_leader() const override { return next_.is_leader(); }
  std::string leader_name() const override { return next_.leader_name(); }

 private:
  struct Waiting {
    state::Write write;
    state::OnWritten done;
    int polls = 0;
  };

  void submit_or_wait(Waiting request) {
    const Result<void> allowed = gate_.check(state::requirement_of(request.write.kind));
    if (allowed) return next_.submit(std::move(request.write), std::move(request.done));
    if (allowed.error().code != ErrorCode::Unavailable || request.polls++ == kRaisePolls ||
        waiting_.size() == kWaitingLimit)
      return request.done(fail(allowed.error()));
    waiting_.push_back(std::move(request));
    if (waiting_.size() > 1) return;
    timer_->start(kRaisePoll, [this] {
      for (Waiting& next : std::exchange(waiting_, {})) submit_or_wait(std::move(next));
    });
  }

  // Responds with the refusal itself.
  template <class Done>
  bool admits(const state::Requirement& requirement, const Done& done) const {
    const Result<void> allowed = gate_.check(requirement);
    if (!allowed) done(fail(allowed.error()));
    return allowed.has_value();
  }

  state::Control& next_;
  const cluster::VersionGate& gate_;
  std::vector<Waiting> waiting_;
  std::unique_ptr<Timer> timer_;
};

}  // namespace dkron::server
