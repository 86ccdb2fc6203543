// What the tests of the cluster's parts share: a loop with its own time, peers by hand, and other
// nodes that answer when the test says so.
#pragma once

#include <gtest/gtest.h>

#include <cstdint>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "coordination/cluster/peer_table.h"
#include "coordination/rpc/client/fake_client.h"
#include "core/runner/test_support.h"
#include "storage/raft/node.h"

namespace dkron::cluster::testing_support {

using rpc::test::FakeClient;
using runner::testing_support::ManualClock;
using runner::testing_support::ManualLoop;

inline gossip::Member member(const std::string& name, gossip::Tags more = {}) {
  gossip::Member member;
  member.name = name;
  member.status = gossip::MemberStatus::Alive;
  gossip::Tags tags = {{"role", "dkron"},
                       {"region", "global"},
                       {"rpc_addr", name + ":6868"},
                       {std::string(kLedgerTag), "4711"},
                       {std::string(kMaxVersionTag), std::to_string(state::kMaxClusterVersion)}};
  more.merge(tags);  // Keeps the values that `more` has.
  member.meta = gossip::encode_tags(more);
  return member;
}

inline gossip::Member without_tag(gossip::Member member, std::string_view key) {
  gossip::Tags tags = member.tags();
  tags.erase(std::string(key));
  member.meta = gossip::encode_tags(tags);
  return member;
}

inline gossip::Member server(const std::string& name, const std::string& cluster_id = {},
                             int expect = 0) {
  gossip::Tags tags = {{"server", "true"}};
  if (!cluster_id.empty()) tags[std::string(kClusterIdTag)] = cluster_id;
  if (expect != 0) tags["expect"] = std::to_string(expect);
  return member(name, tags);
}

inline gossip::Member failed(gossip::Member member) {
  member.status = gossip::MemberStatus::Failed;
  return member;
}

// Knows the group, and notes who was taken out.
class FakeGroup final : public raft::Node {
 public:
  raft::Status state;
  raft::Identity own{"s1", 7, 0};
  std::vector<std::uint64_t> removed;
  std::vector<std::string> added;
  OnDone on_removed;  // Of the latest removal.
  int founded = 0;

  raft::Identity identity() const override { return own; }
  raft::Status status() const override { return state; }
  void remove_server(std::uint64_t id, OnDone done) override {
    removed.push_back(id);
    on_removed = std::move(done);
  }
  void found(OnDone done) override {
    ++founded;
    bootstrap(7, {}, std::move(done));
  }
  void bootstrap(std::uint64_t id, std::vector<raft::InitialVoter> voters, OnDone done) override {
    own.cluster_id = id;
    own.initial_voters = std::move(voters);
    state.role = raft::Status::Role::Follower;
    done({});
  }
  void settle_initial_voter(std::string, OnDone) override {}
  void adopt(std::uint64_t, std::uint64_t, OnDone) override {}
  void add_server(std::string name, std::string, OnDone) override { added.push_back(name); }
  void promote(std::string, OnDone) override {}
  void demote(std::string, OnDone) override {}
  void transfer_leadership(raft::Successor, OnDone) override {}
  void propose(std::vector<raft::Command>, raft::ProposeCallback, bool) override {}
  void together(const Task& proposing) override { proposing(); }
  void barrier(OnDone done) override { done({}); }
  std::uint64_t applied_index() const override { return 0; }
  void accept(UniqueFd) override {}
  void snapshot(std::function<void(Result<void>)>) override {}
  void close() override {}
};

}  // namespace dkron::cluster::testing_support
