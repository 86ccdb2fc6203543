// ServerCalls: what other nodes ask of this server, over gRPC.
//
// Thin: it knows who does what. Main loop's thread.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "cluster/founder.h"
#include "cluster/hand_over.h"
#include "cluster/peer_table.h"
#include "leader/processing.h"
#include "leader/remote_runs.h"
#include "node/own_runs.h"
#include "recover/online/meeting.h"
#include "rpc/calls.h"
#include "rpc/client.h"
#include "runner/services.h"
#include "telemetry/timings.h"

namespace dkron::server {

// The recoveries that the state has gone through.
struct RecoveryHistory {
  std::vector<std::string> sentences;  // Oldest first.
  std::vector<recover::Parting> partings;
  std::uint64_t digest = 0;  // Of the peers.json of the newest one; see rpc::Standing.
};

class ServerCalls final : public rpc::ServerService {
 public:
  struct Services {
    std::string own_name;
    runner::Services runner;
    raft::Node& raft;
    const cluster::PeerTable& peers;
    rpc::Client& client;
    state::Control& local_control;
    state::Control& forwarding_control;
    node::OwnRuns& own;
    leader::RemoteRuns& remote;
    cluster::Founder& founder;
    cluster::HandOver& hand_over;
    std::function<bool()> leads;                  // Holds office.
    std::function<bool()> stands_still;           // See ServerDaemon.
    std::function<std::string()> leader_address;  // See ForwardingControl.
    std::function<std::string()> why_no_leader;
    std::function<void(rpc::Adoption, rpc::OnDone)> adopt;
    std::function<Result<void>(const std::string& name)> forget_member;  // Gossip's force-leave.
    const RecoveryHistory& recoveries;
    leader::Processing& processing;
    const telemetry::Timings& timings;
    std::function<rpc::Standing(const rpc::Standing& asker)> standing;
  };
  explicit ServerCalls(Services services) : services_(std::move(services)) {}

  void together(const Task& writing) override { services_.raft.together(writing); }
  state::Control& control(bool is_forwarded) override {
    return is_forwarded ? services_.local_control : services_.forwarding_control;
  }
  void find_job(std::string name, state::OnJob done) override;
  void take_result(rpc::RunResult result, bool is_forwarded, OnResult done) override;
  void set_execution(model::Execution execution, rpc::OnDone done) override;
  rpc::ActiveRuns active_executions() override;
  void find_unwanted(std::string node_name, std::vector<model::RunKey> runs,
                     OnUnwanted done) override;
  rpc::RaftConfiguration raft_configuration() override;
  void remove_peer(std::string id, bool force, bool is_forwarded, rpc::OnDone done) override;
  void force_leave(std::string node_name, bool force, bool is_forwarded, rpc::OnDone done) override;
  void read_index(bool is_forwarded, OnIndex done) override;
  std::uint64_t applied_index() const override;
  void transfer_leadership(std::string node_name, bool is_forwarded, rpc::OnDone done) override;
  void adopt(rpc::Adoption adoption, rpc::OnDone done) override {
    services_.adopt(std::move(adoption), std::move(done));
  }
  void promise(rpc::Founding founding, rpc::OnDone done) override {
    done(services_.founder.promise(founding));
  }
  rpc::Standing standing(const rpc::Standing& asker) override;

 private:
  Result<void> may_remove(const std::string& name) const;
  void process_result(rpc::RunResult result, OnResult done);
  void propose_result(const rpc::RunResult& result, OnResult done);
  // Where a call goes that only the leader can do; an error when it may not be passed on.
  Result<std::string> leader(bool is_forwarded) const;

  Services services_;
};

}  // namespace dkron::server
