// SurvivorBackend: what the HTTP API shows of a server without Raft and gossip: one that waits for
// a peers.json recovery, or one that is fenced. Only its state can be read. Main loop's thread.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "agent/core.h"
#include "coordination/recover/online/waiting_calls.h"
#include "domain/config/secrets.h"
#include "roles/api/backend.h"

namespace dkron::agent {

class SurvivorBackend final : public api::ClusterBackend,
                              public api::JobBackend,
                              public api::RunBackend,
                              public api::StatusBackend {
 public:
  // `raft_state` is shown in /health/ready. `meta` has the cluster id, the term and the servers.
  SurvivorBackend(Core& core, recover::WaitingCalls& calls, std::string raft_state,
                  archive::Meta meta)
      : core_(core), calls_(calls), raft_state_(std::move(raft_state)), meta_(std::move(meta)) {}

  std::vector<api::Member> members() override {
    const Addresses& addresses = core_.addresses();
    return {{core_.config().node_name, addresses.gossip.host, addresses.gossip.port,
             member_tags(core_.config(), addresses)}};
  }
  api::GossipStatus gossip_status() override { return {}; }
  void manage_keys(gossip::KeyAction, const std::string&, OnKeyReport done) override {
    done(no_leader());
  }
  void peers(OnPeers done) override { done(calls_.raft_configuration()); }
  model::ClusterVersions versions() const override { return {0, state::kMaxClusterVersion}; }
  void leave(bool, OnDone done) override { done(no_leader()); }
  void remove_peer(const std::string&, bool, OnDone done) override { done(no_leader()); }
  void remove_failed_node(const std::string&, bool, OnDone done) override { done(no_leader()); }
  void transfer_leadership(const std::string&, OnDone done) override { done(no_leader()); }

  // No job is accepted here, so the refusal of the write is the only error.
  Result<void> validate(const model::Job&) const override { return {}; }
  model::JobReview review(const model::SharedJob&) const override { return {}; }
  std::vector<std::string> warnings(const model::Job&, const model::JobReview&) const override {
    return {};
  }
  std::optional<std::string> find_run_obstacle(const model::Job&,
                                               const model::JobReview&) const override {
    return {};
  }
  bool is_paused() const override { return false; }

  void busy(std::function<void(api::Busy)> done) override {
    done({core_.own_runs().runs().running(), no_leader().error().message});
  }
  void read_output(const std::string&, const model::RunKey&, std::uint64_t, std::uint64_t,
                   OnOutput done) override {
    done(no_leader());
  }
  void cancel_jobless(const std::string&, const std::string&,
                      std::function<void(Result<std::uint32_t>)> done) override {
    done(0);
  }

  api::Health health() const override {
    api::Health health;
    health.raft_state = raft_state_;
    health.why_not_ready = no_leader().error().message;
    const std::string& name = core_.config().node_name;
    health.no_leader = raft_state_ == "fenced"
                           ? cluster::make_finding("server_fenced", name, health.why_not_ready)
                           : cluster::make_finding("no_leader", name, health.why_not_ready);
    return health;
  }
  cluster::ClusterFacts cluster_facts(const model::RaftConfiguration& peers) const override {
    return {peers, health().no_leader, core_.own_findings()};
  }
  void catch_up(rpc::OnDone done) override { done(no_leader()); }
  archive::Meta describe_state() const override {
    archive::Meta meta = meta_;
    meta.version = version();
    meta.time = system_clock().wall();
    return meta;
  }
  std::function<std::string()> variables() const override {
    return [] { return std::string("{}"); };
  }
  Result<Settings> settings() const override {
    return config::mask_settings(core_.options().settings());
  }

 private:
  std::unexpected<Error> no_leader() const { return fail(calls_.refusal().error()); }

  Core& core_;
  recover::WaitingCalls& calls_;
  const std::string raft_state_;
  const archive::Meta meta_;
};

}  // namespace dkron::agent
