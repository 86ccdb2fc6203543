// ApiBackend: what the HTTP API learns about a running server and asks it to do, other than writes.
//
// Main loop's thread; see api/backend.h for the meaning of each method.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "coordination/cluster/health/monitor.h"
#include "coordination/cluster/leaderless.h"
#include "coordination/cluster/membership.h"
#include "coordination/cluster/version_gate.h"
#include "roles/api/backend.h"
#include "roles/server/consistent_reads.h"
#include "roles/server/jobless_runs.h"
#include "roles/server/replica.h"
#include "roles/server/rpc_service.h"

namespace dkron::server {

class ApiBackend final : public api::ClusterBackend,
                         public api::JobBackend,
                         public api::RunBackend,
                         public api::StatusBackend {
 public:
  static constexpr Duration kBusyTimeout = seconds(5);
  // For the leader's view of the servers. Then this server gives its own.
  static constexpr Duration kPeersTimeout = seconds(2);

  struct Services {
    std::string node_name;
    std::string version;
    std::vector<std::string> command_line;
    TaskLoop& loop;
    const Replica& replica;
    AppliedLog& log;
    LeaderLocator& locator;
    leader::Leader& leader;
    RpcService& rpc;
    rpc::Client& client;
    node::OwnRuns& own;
    cluster::Membership& membership;
    const cluster::PeerTable& peers;
    const cluster::Leaderless& leaderless;
    const cluster::VersionGate& versions;
    const telemetry::Timings& timings;
    std::function<bool()> is_stopping;
    std::function<void(bool force, rpc::OnDone)> leave;
    std::function<std::map<std::string, std::string>()> settings;  // See config::Loaded::values.
    const cluster::HealthMonitor& monitor;
    std::function<cluster::ClusterFacts(const model::RaftConfiguration&)> cluster_facts;
  };
  explicit ApiBackend(Services services);

  std::vector<api::Member> members() override { return services_.membership.members(); }
  api::GossipStatus gossip_status() override { return services_.membership.status(); }
  void manage_keys(gossip::KeyAction action, const std::string& key, OnKeyReport done) override;
  void peers(OnPeers done) override;
  model::ClusterVersions versions() const override { return services_.versions.describe(); }
  void leave(bool force, OnDone done) override;
  void remove_peer(const std::string& id, bool force, OnDone done) override;
  void remove_failed_node(const std::string& name, bool force, OnDone done) override;
  void transfer_leadership(const std::string& to, OnDone done) override;

  Result<void> validate(const model::Job& job) const override;
  model::JobReview review(const model::SharedJob& job) const override;
  std::vector<std::string> warnings(const model::Job& job,
                                    const model::JobReview& review) const override;
  std::optional<std::string> find_run_obstacle(const model::Job& job,
                                               const model::JobReview& review) const override;
  bool has_limited_node(const model::Job& job) const override;
  std::vector<std::string> unmet_needs(const model::Job& job,
                                       const needs::RunTraits& run) const override;
  bool is_paused() const override { return services_.replica.is_paused(); }

  void busy(std::function<void(api::Busy)> done) override;
  void read_output(const std::string& node, const model::RunKey& run, std::uint64_t offset,
                   std::uint64_t newest_bytes, OnOutput done) override;
  void cancel_jobless(const std::string& job, const std::string& by,
                      std::function<void(Result<std::uint32_t>)> done) override;

  api::Health health() const override;
  cluster::ClusterFacts cluster_facts(const model::RaftConfiguration& peers) const override {
    return services_.cluster_facts(peers);
  }
  void catch_up(rpc::OnDone done) override;
  archive::Meta describe_state() const override;
  std::function<std::string()> variables() const override;
  Result<Settings> settings() const override;

 private:
  Services services_;
  ConsistentReads reads_;
  JoblessRuns jobless_runs_;
};

}  // namespace dkron::server
