// WritePath: the way of a client's write from any server to the leader's proposal.
//
//   a client -----------------------> version check -> forwarding -> a remote leader
//                                                          |
//   another server -> caller check -> version check -------+-> timing -> LeaderControl
//
// Main loop's thread.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "coordination/cluster/version_gate.h"
#include "domain/auth/access_table.h"
#include "lib/telemetry/timings.h"
#include "roles/leader/control.h"
#include "roles/server/forwarding_control.h"
#include "roles/server/leader_locator.h"

namespace dkron::server {

class WritePath {
 public:
  // A new cluster raises its version moments after it is ready, so a write that needs the new
  // version waits for that, as long as it would for a leader. Beyond these limits it is refused.
  static constexpr Duration kRaisePoll = milliseconds(50);
  static constexpr int kRaisePolls = ForwardingControl::kFailOverLimit / kRaisePoll;
  static constexpr std::size_t kWaitingLimit = 128;

  struct Services {
    TaskLoop& loop;
    const Clock& clock;
    leader::LeaderControl& leader;
    LeaderLocator& locator;
    const cluster::VersionGate& gate;
    rpc::Client& client;
    AppliedLog& log;
    const telemetry::Timings& timings;
    std::function<bool()> is_leader_near;  // See ForwardingControl.
    std::function<bool()> is_replicating;
    const auth::AccessTable& access;
    const executor::Registry& executors;
  };
  explicit WritePath(Services services);

  state::Control& for_clients() { return from_clients_; }
  // For writes that another server has forwarded: they are done here or not at all.
  state::Control& for_forwarded() { return from_servers_; }

 private:
  // A point at which requests enter the path.
  class Entry final : public state::Control {
   public:
    using Stage = void (WritePath::*)(state::Request, state::OnResponse);
    Entry(WritePath& path, Stage stage) : path_(path), stage_(stage) {}
    void handle(state::Request request, state::OnResponse done) override {
      (path_.*stage_)(std::move(request), std::move(done));
    }
    bool is_leader() const override { return path_.services_.leader.is_leader(); }
    std::string leader_name() const override { return path_.services_.leader.leader_name(); }

   private:
    WritePath& path_;
    const Stage stage_;
  };

  void on_client_request(state::Request request, state::OnResponse done);
  void on_forwarded_request(state::Request request, state::OnResponse done);
  void check_version(state::Control& next, state::Request request, int polls,
                     state::OnResponse done);
  void execute_locally(state::Request request, state::OnResponse done);

  const Services services_;
  Entry from_clients_{*this, &WritePath::on_client_request};
  Entry from_servers_{*this, &WritePath::on_forwarded_request};
  Entry local_{*this, &WritePath::execute_locally};
  ForwardingControl forwarding_;
  std::vector<Task> waiting_;  // For the cluster version to be raised.
  std::unique_ptr<Timer> poll_timer_;
};

}  // namespace dkron::server
