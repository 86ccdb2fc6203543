// ServerOutages: connects cluster::OutageWatch to Raft, the store and the file last-leader.
//
// Main loop's thread.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "agent/core.h"
#include "coordination/cluster/health/monitor.h"
#include "coordination/cluster/leaderless.h"
#include "coordination/cluster/outages/outage_watch.h"
#include "roles/leader/leader.h"
#include "roles/server/replica.h"

namespace dkron::agent {

class ServerOutages {
 public:
  struct Services {
    Core& core;
    server::Replica& replica;
    leader::Leader& leader;
    const cluster::Leaderless& leaderless;
    std::function<void(state::Write, std::function<void(Result<std::string>)>)> submit;
    std::function<void(rpc::OnDone)> catch_up;
    std::function<bool()> is_stopping;
    std::function<const cluster::HealthMonitor&()> monitor;
  };
  explicit ServerOutages(Services services);

  // It blocks. Without the file, an outage that includes a restart of all servers is not recorded.
  void start();
  void stop() { watch_.stop(); }

 private:
  cluster::OutageWatch::View view() const;
  store::Outage find_cause() const;
  void offer(const store::ReportOutageCommand& report, const cluster::OutageWatch::OnAnswer& done);
  void save(const store::Outage& outage);

  Services services_;
  std::shared_ptr<UniqueFd> file_;
  bool is_saving_ = false;
  cluster::OutageWatch watch_;
};

}  // namespace dkron::agent
