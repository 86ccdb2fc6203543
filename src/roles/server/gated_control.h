// GatedControl: refuses the writes that the committed cluster version does not allow, and passes
// the others on (implements state::Control). Main loop's thread.
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "coordination/cluster/version_gate.h"
#include "core/state/command_table.h"
#include "core/state/control.h"
#include "lib/base/task_loop.h"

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
    const state::Requirement needed = requirement_to_save(job);
    when_allowed(needed, std::move(done), [this, job = std::move(job), options](auto d) mutable {
      next_.set_job(std::move(job), std::move(options), std::move(d));
    });
  }
  void restore_jobs(std::vector<model::Job> jobs, state::WriteOptions options,
                    state::OnDone done) override {
    state::Requirement highest;
    for (const model::Job& job : jobs) highest.raise_to(requirement_to_save(job));
    when_allowed(highest, std::move(done), [this, jobs = std::move(jobs), options](auto d) mutable {
      next_.restore_jobs(std::move(jobs), options, std::move(d));
    });
  }
  void submit(state::Write write, state::OnWritten done) override {
    const state::Requirement needed = state::requirement_of(write);
    when_allowed(needed, std::move(done), [this, write = std::move(write)](auto d) mutable {
      next_.submit(std::move(write), std::move(d));
    });
  }
  void restore(state::RestoreStep step, state::OnDone done) override {
    const state::Requirement needed = state::requirement_of(step);
    when_allowed(needed, std::move(done), [this, step = std::move(step)](auto d) mutable {
      next_.restore(std::move(step), std::move(d));
    });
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
  // Finding the requirement parses the schedule, and the newest version meets any.
  state::Requirement requirement_to_save(const model::Job& job) const {
    return gate_.committed() >= state::kMaxClusterVersion ? state::Requirement()
                                                          : state::requirement_to_save(job);
  }

  // Calls `pass_on(done)`, or `done` with the refusal.
  template <class Done, class PassOn>
  void when_allowed(const state::Requirement& requirement, Done done, PassOn pass_on,
                    int polls = 0) {
    const Result<void> allowed = gate_.check(requirement);
    if (allowed) return pass_on(std::move(done));
    if (allowed.error().code != ErrorCode::Unavailable || polls == kRaisePolls ||
        waiting_.size() == kWaitingLimit)
      return done(fail(allowed.error()));
    waiting_.emplace_back(
        [this, requirement, done = std::move(done), pass_on = std::move(pass_on), polls]() mutable {
          when_allowed(requirement, std::move(done), std::move(pass_on), polls + 1);
        });
    if (waiting_.size() > 1) return;
    timer_->start(kRaisePoll, [this] {
      for (const Task& retry : std::exchange(waiting_, {})) retry();
    });
  }

  state::Control& next_;
  const cluster::VersionGate& gate_;
  std::vector<Task> waiting_;
  std::unique_ptr<Timer> timer_;
};

}  // namespace dkron::server
