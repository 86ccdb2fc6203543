// ServerShutdown: takes a server down in an order that costs the cluster no run and no quorum.
//
// Each phase has a timeout, except AwaitingRemoval: a server that leaves permanently stays for as
// long as the others need its vote. Main loop's thread.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>

#include "agent/core.h"
#include "coordination/cluster/hand_over.h"
#include "coordination/cluster/leaderless.h"
#include "coordination/cluster/leave_check.h"
#include "roles/leader/leader.h"
#include "roles/server/leader_locator.h"
#include "roles/server/replica.h"

namespace dkron::agent {

class ServerShutdown {
 public:
  enum class Phase {
    Running,
    TransferringLeadership,  // So that another leader launches what is due from now on.
    Draining,                // This node's runs finish.
    AwaitingRemoval,         // Stop::Leave only: until the leader finds it safe to remove.
    Removing,                // Stop::Leave only: the leader removes it without a check.
    Closing,                 // It leaves the gossip pool and responds to its last clients.
    Stopped,
  };

  struct Services {
    Core& core;
    server::Replica& replica;
    leader::Leader& leader;
    server::LeaderLocator& locator;
    cluster::HandOver& hand_over;
    const cluster::Leaderless& leaderless;
    std::function<void(Task closed)> close_api;
  };
  explicit ServerShutdown(Services services);

  // A request to leave the cluster permanently. It responds first and then starts the shutdown.
  // Conflict when the cluster would lose quorum and `force` is not set.
  void leave(bool force, rpc::OnDone done);
  // See Daemon::stop().
  void start(cluster::Stop how, std::function<void(std::size_t runs_left)> stopped);
  // This server may be elected while it shuts down.
  void on_leadership_established();

  bool is_stopping() const { return phase_ != Phase::Running; }
  // Advertised in the tags, so that the leader removes this server if it is still a member.
  bool is_leaving_permanently() const {
    return how_ == cluster::Stop::Leave && phase_ >= Phase::Closing;
  }

 private:
  void transfer_leadership();
  void keep_transferring_leadership();
  void drain();
  void await_removal();
  void request_leave();
  void keep_waiting(const Error& reason);
  void remove_from_raft();
  void request_removal();
  void close();
  void finish();

  Services services_;
  cluster::LeaveCheck leave_check_;
  Phase phase_ = Phase::Running;
  cluster::Stop how_ = cluster::Stop::Pause;
  bool is_forced_ = false;
  bool has_tried_transfer_ = false;
  bool is_api_closed_ = false;
  bool has_left_gossip_ = false;
  bool was_needed_ = false;  // For a quorum, at some check after the drain.
  int waits_ = 0;
  int polls_as_leader_ = 0;  // In a row, while awaiting removal.
  std::size_t runs_left_ = 0;
  std::function<void(std::size_t)> stopped_;
  std::unique_ptr<Timer> phase_timer_;  // The timeout of the current phase.
  std::unique_ptr<Timer> transfer_timer_;
  std::unique_ptr<Timer> removal_timer_;
};

}  // namespace dkron::agent
