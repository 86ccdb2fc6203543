// SurvivorBackend: what the HTTP API shows of a server that waits for a recovery to be decided. The
// server is a member of nothing, so only its prepared state can be read. Main loop's thread.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "agent/daemon.h"
#include "api/backend.h"
#include "node/own_runs.h"
#include "recover/online/waiting_calls.h"
#include "recover/recovery.h"

namespace dkron::agent {

class SurvivorBackend final : public api::ClusterBackend,
                              public api::JobBackend,
                              public api::RunBackend,
                              public api::StatusBackend {
 public:
  SurvivorBackend(const recover::Survivors& survivors, recover::WaitingCalls& calls,
                  const recover::Report& report, const node::OwnRuns& own)
      : survivors_(survivors), calls_(calls), report_(report), own_(own) {}

  std::vector<api::Member> members() override { return {}; }
  api::GossipStatus gossip_status() override { return {}; }
  void manage_keys(gossip::KeyAction, const std::string&, OnKeyReport done) override {
    done(fail(ErrorCode::Unavailable,
              "this server does not join the gossip pool until the recovery has finished"));
  }
  void peers(OnPeers done) override { done(calls_.raft_configuration()); }
  model::ClusterVersions versions() const override { return {0, state::kMaxClusterVersion}; }
  void leave(bool, OnDone done) override { done(no_leader()); }
  void remove_peer(const std::string&, bool, OnDone done) override { done(no_leader()); }
  void remove_failed_node(const std::string&, bool, OnDone done) override { done(no_leader()); }
  void transfer_leadership(const std::string&, OnDone done) override { done(no_leader()); }

  // No job is accepted here, so the refusal of the write is the only error.
  Result<void> validate(const model::Job&) const override { return {}; }
  std::vector<std::string> warnings(const model::Job&) const override { return {}; }
  bool is_paused() const override { return false; }

  void busy(std::function<void(api::Busy)> done) override {
    done({own_.runs().running(), "a recovery is in progress"});
  }
  void read_output(const std::string&, const model::RunKey&, std::uint64_t, std::uint64_t,
                   OnOutput done) override {
    done(no_leader());
  }
  void cancel_jobless(const std::string&, const std::string&,
                      std::function<void(std::uint32_t)> done) override {
    done(0);
  }

  api::Health health() const override {
    api::Health health;
    health.raft_state = "recovering";
    health.why_not_ready = no_leader().value().message;
    return health;
  }
  void catch_up(rpc::OnDone done) override { done(no_leader()); }
  archive::Meta describe_state() const override {
    archive::Meta meta;
    meta.version = version();
    meta.cluster_id = report_.old_identity.cluster_id;
    meta.term = report_.last_term;
    meta.servers = report_.old_configuration;
    meta.time = system_clock().wall();
    return meta;
  }
  std::function<std::string()> variables() const override {
    return [] { return std::string("{}"); };
  }
  Result<Settings> settings() const override {
    return fail(ErrorCode::Unavailable,
                "the settings are not shown until the recovery has finished");
  }

 private:
  tl::unexpected<Error> no_leader() const {
    return fail(ErrorCode::Unavailable, "no leader: " + survivors_.waits_for());
  }

  const recover::Survivors& survivors_;
  recover::WaitingCalls& calls_;
  const recover::Report& report_;
  const node::OwnRuns& own_;
};

}  // namespace dkron::agent
