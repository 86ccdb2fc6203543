// RecheckedControl: refuses a forwarded write whose caller was authorized from an outdated state,
// such as with a token that the leader has already revoked. Implements state::Control. Main loop's
// thread.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "core/state/control.h"
#include "domain/auth/access_table.h"

namespace dkron::server {

class RecheckedControl final : public state::Control {
 public:
  RecheckedControl(state::Control& next, const auth::AccessTable& table)
      : next_(next), table_(table) {}

  void set_job(model::Job job, state::SetJobOptions options, state::OnJob done) override {
    if (passes(options.write.proof, done))
      next_.set_job(std::move(job), std::move(options), std::move(done));
  }
  void restore_jobs(std::vector<model::Job> jobs, state::WriteOptions options,
                    state::OnDone done) override {
    if (passes(options.proof, done))
      next_.restore_jobs(std::move(jobs), std::move(options), std::move(done));
  }
  void delete_job(std::string name, state::WriteOptions options, state::OnDone done) override {
    if (passes(options.proof, done))
      next_.delete_job(std::move(name), std::move(options), std::move(done));
  }
  void toggle_job(std::string name, state::ToggleWish wish, state::WriteOptions options,
                  state::OnJob done) override {
    if (passes(options.proof, done))
      next_.toggle_job(std::move(name), wish, std::move(options), std::move(done));
  }
  void delete_executions(std::string name, state::WriteOptions options,
                         state::OnDone done) override {
    if (passes(options.proof, done))
      next_.delete_executions(std::move(name), std::move(options), std::move(done));
  }
  void run_job(std::string name, state::RunOptions options, OnRun done) override {
    if (passes(options.write.proof, done))
      next_.run_job(std::move(name), std::move(options), std::move(done));
  }
  void cancel_runs(state::CancelWish wish, OnCount done) override {
    if (passes(wish.proof, done)) next_.cancel_runs(std::move(wish), std::move(done));
  }
  void submit(state::Write write, state::OnWritten done) override {
    if (passes(write.options.proof, done)) next_.submit(std::move(write), std::move(done));
  }
  void restore(state::RestoreStep step, state::OnDone done) override {
    next_.restore(std::move(step), std::move(done));
  }
  bool is_leader() const override { return next_.is_leader(); }
  std::string leader_name() const override { return next_.leader_name(); }

 private:
  // A server that does not lead may lag itself. It refuses the write anyway.
  template <class Done>
  bool passes(const std::string& proof, const Done& done) const {
    if (table_.confirms(proof) || !next_.is_leader()) return true;
    done(fail(ErrorCode::Forbidden,
              "permission denied: the token was revoked or its policies have just changed"));
    return false;
  }

  state::Control& next_;
  const auth::AccessTable& table_;
};

}  // namespace dkron::server
