// WritePath: the way of a client's write from any server to the leader's proposal.
//
//   a client -> version gate -> forwarding -> another server, when that one leads
//                                   |
//   another server -> caller check --+-> version gate -> timing -> the leader's control
//
// Main loop's thread.
#pragma once

#include <functional>
#include <utility>

#include "roles/leader/control.h"
#include "roles/leader/timed_control.h"
#include "roles/server/forwarding_control.h"
#include "roles/server/gated_control.h"
#include "roles/server/leader_locator.h"
#include "roles/server/rechecked_control.h"

namespace dkron::server {

class WritePath {
 public:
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
  };
  explicit WritePath(Services services)
      : timed_(services.leader, services.timings),
        local_(services.loop, timed_, services.gate),
        rechecked_(local_, services.access),
        forwarding_({services.loop, services.clock, local_, services.client,
                     std::bind_front(&LeaderLocator::leader_address, &services.locator),
                     std::move(services.is_leader_near),
                     std::bind_front(&LeaderLocator::why_no_leader, &services.locator),
                     services.log,
                     std::bind_front(&leader::LeaderControl::check_may_wait, &services.leader),
                     std::bind_front(&leader::LeaderControl::wait_for_run, &services.leader),
                     std::move(services.is_replicating)}),
        entry_(services.loop, forwarding_, services.gate) {}

  state::Control& for_clients() { return entry_; }
  // For writes that another server has forwarded: they are done here or not at all.
  state::Control& for_forwarded() { return rechecked_; }

 private:
  leader::TimedControl timed_;
  GatedControl local_;
  RecheckedControl rechecked_;
  ForwardingControl forwarding_;
  GatedControl entry_;
};

}  // namespace dkron::server
