// ClusterNodes: the nodes of the cluster as the leader's launcher and runner see them: this one and
// the others.
//
// Main loop's thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "coordination/cluster/peer_table.h"
#include "coordination/cluster/sites/site_watch.h"
#include "core/runner/services.h"
#include "domain/secrets/vault.h"
#include "extensions/executor/file_settings.h"
#include "lib/base/random.h"
#include "roles/leader/remote_runs.h"
#include "roles/leader/executor_need.h"
#include "roles/node/own_runs.h"

namespace dkron::leader {

class ClusterNodes final : public runner::Nodes {
 public:
  // A run that has the choice avoids a node for which so many wait.
  static constexpr std::size_t kLongBacklog = 256;

  ClusterNodes(std::string own_name, const cluster::PeerTable& peers, node::OwnRuns& own,
               RemoteRuns& remote, const executor::Registry& executors, const secrets::Vault& vault,
               Random& random, cluster::SiteWatch sites)
      : own_name_(std::move(own_name)),
        peers_(peers),
        own_(own),
        remote_(remote),
        executors_(executors),
        vault_(vault),
        random_(random),
        sites_(std::move(sites)) {}

  std::vector<state::RunTarget> select(const model::Job& job,
                                       const std::optional<model::StringMap>& tags,
                                       const needs::Needs& needs) override {
    const auto fitness_of = [this](const std::string& node) {
      const runner::Backlog waits = backlog(node);
      if (waits.is_unresponsive) return cluster::Fitness::Stuck;
      return waits.waiting >= kLongBacklog ? cluster::Fitness::Behind : cluster::Fitness::Ready;
    };
    std::vector<state::RunTarget> targets;
    for (std::string& node :
         peers_.select(tags, random_, fitness_of, needs, executor_need(job, executors_, peers_))) {
      const std::uint64_t journal = journal_of(node);
      targets.push_back({std::move(node), journal});
    }
    return targets;
  }
  bool is_alive(const std::string& node) const override { return peers_.is_alive(node); }
  bool is_drained(const std::string& node) const override {
    return peers_.is_drained(node) || peers_.is_standby(node);
  }
  bool matches_drained_node(const model::Job& job) const override {
    return peers_.matches_drained_node(job.tags);
  }
  std::string explain_no_match(const model::Job& job, const needs::Needs& needs) const override {
    return peers_.explain_no_match(job.tags.value_or(model::StringMap()),
                                   executor_need(job, executors_, peers_), needs);
  }
  std::uint32_t limit_of(const std::string& node) const override { return peers_.limit_of(node); }
  std::uint64_t journal_of(const std::string& node) const override {
    const cluster::Peer* peer = peers_.find(node);
    return peer != nullptr ? peer->journal : 0;
  }
  void dispatch(const state::AttemptOpened& attempt) override {
    if (attempt.node == own_name_) {
      own_.order(attempt, vault_.open(attempt.job->secrets), remote_.start_deadline(*attempt.job));
    } else {
      remote_.dispatch(attempt);
    }
  }
  void cancel(const state::CancelOrdered& order) override {
    const node::RunKey key{order.uid, order.group, order.attempt};
    if (order.node == own_name_) {
      own_.stop(key, node::kCanceledByPrefix + order.by);
    } else {
      remote_.cancel(order.node, key, node::kCanceledByPrefix + order.by);
    }
  }
  std::size_t waiting() const override { return backlog(own_name_).waiting + remote_.waiting(); }
  runner::Backlog backlog(const std::string& node) const override {
    if (node != own_name_) {
      runner::Backlog waits = remote_.backlog(node);
      waits.is_unresponsive |= sites_.is_cut_off(node, remote_.silence_of(node));
      return waits;
    }
    const std::size_t unrecorded = own_.runs().unrecorded();
    return {.waiting = own_.runs().waiting() + unrecorded, .unrecorded = unrecorded};
  }

 private:
  const std::string own_name_;
  const cluster::PeerTable& peers_;
  node::OwnRuns& own_;
  RemoteRuns& remote_;
  const executor::Registry& executors_;
  const secrets::Vault& vault_;
  Random& random_;
  const cluster::SiteWatch sites_;
};

}  // namespace dkron::leader
