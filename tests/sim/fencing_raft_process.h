// RaftProcess: a server that is not fenced, in the fencing simulation.
//
// It runs the product's EpochGuard and GroupKeeper over simulated Raft, wired as in
// agent::ServerDaemon. Gossip is modelled: each server reads the tags of the others at random
// intervals. Servers of different epochs notice each other only if one of them is alone, and so
// tries its retry-join list, or still remembers the other as a member. One thread.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "coordination/cluster/group_keeper.h"
#include "coordination/recover/online/epoch_guard.h"
#include "fencing_process.h"
#include "sim_raft.h"

namespace dkron::sim {

class RaftProcess final : public FencingProcess {
 public:
  RaftProcess(FencingWorld& world, FencingHost& host);
  ~RaftProcess() override;

  rpc::Standing standing() const override { return guard_.standing(); }
  raft::Status status() const { return raft_.status(); }
  Writes applied_writes() const { return client_writes_of(machine_.commands()); }
  bool accepts_writes() const { return has_checked_ && !is_ending() && raft_.is_leader(); }
  void write(const std::string& payload);

 private:
  class KeeperClient;

  rpc::Standing on_standing(const rpc::Standing& asker) override;
  recover::SurveyTargets survey_targets() const override;
  recover::OnlineRecovery& online() override { return online_; }
  void halt() override;

  SimRaft::Surroundings raft_surroundings();
  recover::EpochGuard::Services guard_services();
  void on_raft_change();
  void wait_for_epoch_check();

  void read_tags(const FencingHost& other);
  bool looks_for(const std::string& name) const;
  void update_member(const gossip::Member& member);
  gossip::Member member() const;
  std::vector<raft::Server> rejected_members() const;

  cluster::PeerTable peers_;
  std::map<std::string, gossip::Member> members_;
  std::map<std::string, Duration> rejected_at_;
  FencingMachine machine_;
  SimRaft raft_;
  const std::unique_ptr<KeeperClient> keeper_client_;
  cluster::GroupKeeper keeper_;
  recover::EpochGuard guard_;
  recover::OnlineRecovery online_;
  bool has_checked_ = false;
  bool is_leader_ = false;
};

}  // namespace dkron::sim
