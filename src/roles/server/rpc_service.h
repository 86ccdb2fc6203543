// RpcService: what other nodes ask of this server, over gRPC.
//
// Thin: it knows who does what. Main loop's thread.
#pragma once

#include <cstdint>
#include <functional>
#include <list>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "coordination/cluster/founder.h"
#include "coordination/cluster/hand_over.h"
#include "coordination/cluster/leave_queue.h"
#include "coordination/recover/join_mark.h"
#include "coordination/recover/online/epoch_guard.h"
#include "coordination/rpc/calls.h"
#include "lib/telemetry/timings.h"
#include "roles/leader/leader.h"
#include "roles/node/own_runs.h"
#include "roles/server/leader_locator.h"
#include "roles/server/returning_nodes.h"

namespace dkron::server {

class RpcService final : public rpc::ServerService {
 public:
  struct Services {
    std::string own_name;
    raft::Node& raft;
    const cluster::PeerTable& peers;
    rpc::Client& client;
    LeaderLocator& locator;
    leader::Leader& leader;
    state::Control& local_control;
    state::Control& forwarding_control;
    node::OwnRuns& own;
    cluster::Founder& founder;
    cluster::HandOver& hand_over;
    recover::EpochGuard& epoch_guard;
    const recover::JoinTarget& join_target;
    const telemetry::Timings& timings;
    std::function<state::ClusterVersion()> max_cluster_version;          // As advertised.
    std::function<Result<void>(const std::string& name)> forget_member;  // Gossip's force-leave.
  };
  explicit RpcService(Services services);

  void together(const Task& writing) override { services_.raft.together(writing); }
  state::Control& control(bool is_forwarded) override {
    return is_forwarded ? services_.local_control : services_.forwarding_control;
  }
  void find_job(std::string name, state::OnJob done) override;
  void check_stored(const StoreCheck& check, const rpc::OnDone& done) override;
  void take_result(rpc::RunResult result, bool is_forwarded, OnResult done) override;
  void set_execution(model::Execution execution, rpc::OnDone done) override;
  rpc::ActiveRuns active_executions() override;
  void find_unwanted(std::string node_name, std::vector<model::RunKey> runs,
                     OnUnwanted done) override;
  rpc::RaftConfiguration raft_configuration() override;
  void remove_peer(std::string id, bool force, bool is_forwarded, rpc::OnDone done) override;
  void request_leave(std::string node_name, rpc::OnDone done) override {
    leaves_.request(std::move(node_name), std::move(done));
  }
  void force_leave(std::string node_name, bool force, bool is_forwarded, rpc::OnDone done) override;
  void read_index(bool is_forwarded, OnIndex done) override;
  std::uint64_t applied_index() const override;
  void transfer_leadership(std::string node_name, bool is_forwarded, rpc::OnDone done) override;
  void adopt(rpc::Adoption adoption, rpc::OnDone done) override;
  void promise(rpc::Founding founding, rpc::OnDone done) override {
    done(services_.founder.promise(founding));
  }
  rpc::Standing standing(const rpc::Standing& asker) override {
    rpc::Standing own = services_.epoch_guard.on_standing(asker);
    own.max_cluster_version = services_.max_cluster_version();
    return own;
  }

  // Takes a result of this server itself to the leader.
  void deliver_result(rpc::RunResult&& result, OnResult done);

 private:
  void record_result(rpc::RunResult&& result, OnResult done);
  Result<void> may_remove(const std::string& name) const;
  void remove_peer_here(const std::string& id, bool force, rpc::OnDone done);
  void force_leave_after_gossip(const std::string& node_name, bool force, rpc::OnDone done);
  void force_leave_here(const std::string& node_name, bool force, rpc::OnDone done);
  const runner::Services& runner() const { return services_.leader.runner_services(); }

  Services services_;
  cluster::LeaveQueue leaves_;
  ReturningNodes returning_;
  std::list<std::unique_ptr<Timer>> gossip_waits_;
};

}  // namespace dkron::server
