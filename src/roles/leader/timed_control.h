// TimedControl: the leader's Control, with a clock on what it is asked. Main loop's thread.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "core/state/control.h"
#include "lib/telemetry/timings.h"

namespace dkron::leader {

class TimedControl final : public state::Control {
 public:
  TimedControl(state::Control& control, const telemetry::Timings& timings)
      : control_(control), timings_(timings) {}

  void set_job(model::Job job, state::SetJobOptions options, state::OnJob done) override {
    control_.set_job(std::move(job), options, telemetry::timed(timings_.set_job, std::move(done)));
  }
  void restore_jobs(std::vector<model::Job> jobs, state::WriteOptions options,
                    state::OnDone done) override {
    control_.restore_jobs(std::move(jobs), options, std::move(done));
  }
  void delete_job(std::string name, state::WriteOptions options, state::OnDone done) override {
    control_.delete_job(std::move(name), std::move(options),
                        telemetry::timed(timings_.delete_job, std::move(done)));
  }
  void toggle_job(std::string name, state::ToggleWish wish, state::WriteOptions options,
                  state::OnJob done) override {
    control_.toggle_job(std::move(name), wish, std::move(options), std::move(done));
  }
  void delete_executions(std::string name, state::WriteOptions options,
                         state::OnDone done) override {
    control_.delete_executions(std::move(name), std::move(options),
                               telemetry::timed(timings_.delete_executions, std::move(done)));
  }
  void run_job(std::string name, state::RunOptions options, OnRun done) override {
    control_.run_job(std::move(name), options, std::move(done));
  }
  void cancel_runs(state::CancelWish wish, OnCount done) override {
    control_.cancel_runs(std::move(wish), std::move(done));
  }
  void submit(state::Write write, state::OnWritten done) override {
    control_.submit(std::move(write), std::move(done));
  }
  void restore(state::RestoreStep step, state::OnDone done) override {
    if (step.kind == state::RestoreStep::Kind::Finish) {
      timings_.restores.add();
      done = telemetry::timed(timings_.restore, std::move(done));
    }
    control_.restore(std::move(step), std::move(done));
  }
  bool is_leader() const override { return control_.is_leader(); }
  std::string leader_name() const override { return control_.leader_name(); }

 private:
  state::Control& control_;
  const telemetry::Timings& timings_;
};

}  // namespace dkron::leader
