// WaitingCalls: what a server without Raft responds to nodes and users: one that waits for a
// peers.json recovery, or one that is fenced. It reports who it is, and refuses everything else
// with the reason.
//
// Main loop's thread.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "coordination/rpc/calls.h"
#include "lib/base/error_detail.h"

namespace dkron::recover {

class WaitingCalls final : public rpc::NodeService,
                           public rpc::ServerService,
                           public state::Control {
 public:
  struct Services {
    std::string node_name;
    std::function<std::string()> why_no_leader;
    std::function<rpc::Standing(const rpc::Standing& asker)> standing;
    std::vector<raft::Server> peers;  // Shown as the Raft configuration.
    std::vector<raft::Server> known;  // Peers that are not among these are shown as unknown.
    ErrorDetail detail = ErrorDetail::NoLeader;  // Of each refusal.
  };
  explicit WaitingCalls(Services services) : services_(std::move(services)) {}

  rpc::Standing standing(const rpc::Standing& asker) override { return services_.standing(asker); }
  rpc::RaftConfiguration raft_configuration() override;
  // Unavailable, with the reason.
  Result<void> refusal() const {
    return fail(ErrorCode::Unavailable, "no leader: " + services_.why_no_leader(),
                services_.detail);
  }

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
  void handle(state::Request, state::OnResponse done) override { done(fail(refusal().error())); }
  bool is_leader() const override { return false; }
  std::string leader_name() const override { return {}; }

 private:
  const Services services_;
};

}  // namespace dkron::recover
