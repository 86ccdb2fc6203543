// WaitingCalls: what a server answers, to nodes and to users, while a recovery is not decided: who
// it is, and for everything else why it cannot.
//
// Main loop's thread.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "recover/online/survivors.h"
#include "rpc/calls.h"

namespace dkron::recover {

class WaitingCalls final : public rpc::NodeService,
                           public rpc::ServerService,
                           public state::Control {
 public:
  // `peers` are those of the file, `known` those of the group that was.
  WaitingCalls(const Survivors& survivors, std::vector<raft::Server> peers,
               std::vector<raft::Server> known)
      : survivors_(survivors), peers_(std::move(peers)), known_(std::move(known)) {}

  rpc::Standing standing(const rpc::Standing&) override { return survivors_.own(); }
  rpc::RaftConfiguration raft_configuration() override;

  // NodeService.
  void run(rpc::RunRequest, std::shared_ptr<rpc::RunStream> stream) override {
    stream->finish(refusal());
  }
  void leave(bool, rpc::OnDone done) override { done(refusal()); }
  Result<bool> stop_run(const rpc::StopOrder&) override { return fail(refusal().error()); }
  void read_output(const model::RunKey&, std::uint64_t, std::uint64_t, OnOutput done) override {
    done(fail(refusal().error()));
  }
  Result<std::vector<model::KnownRun>> list_runs(Instant) override {
    return fail(refusal().error());
  }

  // ServerService.
  state::Control& control(bool) override { return *this; }
  void find_job(std::string, state::OnJob done) override { done(fail(refusal().error())); }
  void take_result(rpc::RunResult, bool, OnResult done) override { done(fail(refusal().error())); }
  void set_execution(model::Execution, rpc::OnDone done) override { done(refusal()); }
  rpc::ActiveRuns active_executions() override { return {}; }
  void find_unwanted(std::string, std::vector<model::RunKey>, OnUnwanted done) override {
    done(fail(refusal().error()));
  }
  void remove_peer(std::string, bool, bool, rpc::OnDone done) override { done(refusal()); }
  void force_leave(std::string, bool, bool, rpc::OnDone done) override { done(refusal()); }
  void read_index(bool, OnIndex done) override { done(fail(refusal().error())); }
  std::uint64_t applied_index() const override { return 0; }
  void transfer_leadership(std::string, bool, rpc::OnDone done) override { done(refusal()); }
  void adopt(rpc::Adoption, rpc::OnDone done) override { done(refusal()); }
  void promise(rpc::Founding, rpc::OnDone done) override { done(refusal()); }

  // Control.
  void set_job(model::Job, state::SetJobOptions, state::OnJob done) override {
    done(fail(refusal().error()));
  }
  void restore_jobs(std::vector<model::Job>, state::Repeatable, state::OnDone done) override {
    done(refusal());
  }
  void delete_job(std::string, state::WriteOptions, state::OnDone done) override {
    done(refusal());
  }
  void toggle_job(std::string, state::ToggleWish, state::WriteOptions, state::OnJob done) override {
    done(fail(refusal().error()));
  }
  void delete_executions(std::string, state::WriteOptions, state::OnDone done) override {
    done(refusal());
  }
  void run_job(std::string, state::RunOptions, OnRun done) override {
    done(fail(refusal().error()));
  }
  void cancel_runs(state::CancelWish, OnCount done) override { done(fail(refusal().error())); }
  void submit(state::Write, state::OnWritten done) override { done(fail(refusal().error())); }
  void restore(state::RestoreStep, state::OnDone done) override { done(refusal()); }
  bool is_leader() const override { return false; }
  std::string leader_name() const override { return {}; }

 private:
  Result<void> refusal() const {
    return fail(ErrorCode::Unavailable, "no leader: " + survivors_.waits_for());
  }

  const Survivors& survivors_;
  const std::vector<raft::Server> peers_;
  const std::vector<raft::Server> known_;
};

}  // namespace dkron::recover
