// What the tests of the cluster's parts share: a loop with its own time, peers by hand, and other
// nodes that answer when the test says so.
#pragma once

#include <gtest/gtest.h>

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "agent/peer_table.h"
#include "raft/node.h"
#include "rpc/client.h"
#include "runner/test_support.h"

namespace dkron::agent::testing_support {

using runner::testing_support::ManualClock;
using runner::testing_support::ManualLoop;

inline gossip::Member member(const std::string& name, gossip::Tags more = {}) {
  gossip::Member member;
  member.name = name;
  member.status = gossip::MemberStatus::Alive;
  gossip::Tags tags = {{"role", "dkron"},
                       {"region", "global"},
                       {"rpc_addr", name + ":6868"},
                       {std::string(kLedgerTag), "4711"}};
  for (auto& [key, value] : more) tags[key] = value;
  member.meta = gossip::encode_tags(tags);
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

// Keeps every call until the test answers it.
class FakeClient final : public rpc::Client {
 public:
  struct Run {
    std::string address;
    rpc::RunRequest request;
    RunHandlers handlers;
    bool is_open = true;
  };
  using Calls = std::deque<std::pair<std::string, rpc::OnDone>>;  // Address, answer.

  std::deque<std::shared_ptr<Run>> runs;
  Calls adoptions;
  Calls promises;
  Calls deletions;
  Calls calendar_changes;
  std::uint64_t leader_index = 0;  // Told with each answer.
  std::deque<state::Control::OnCount> cancels;
  std::deque<std::pair<std::string, OnConfiguration>> configurations;
  std::deque<std::pair<std::string, OnStanding>> standings;
  std::deque<std::pair<std::string, OnStopped>> stops;  // Why, answer.
  std::deque<std::pair<std::string, OnRuns>> lists;

  void set_tls(Options::Tls) override {}
  void set_job(const std::string&, model::Job, state::SetJobOptions, state::OnJob) override {}
  void restore_jobs(const std::string&, std::vector<model::Job>, state::Repeatable,
                    rpc::OnDone) override {}
  void delete_job(const std::string& to, std::string, state::WriteOptions,
                  rpc::OnDone done) override {
    deletions.emplace_back(to, std::move(done));
  }
  void toggle_job(const std::string&, std::string, state::ToggleWish, state::WriteOptions,
                  state::OnJob) override {}
  void delete_executions(const std::string&, std::string, state::WriteOptions,
                         rpc::OnDone) override {}
  void set_paused(const std::string&, bool, rpc::OnDone) override {}
  void run_job(const std::string&, std::string, state::RunOptions, state::Control::OnRun) override {
  }
  void restore(const std::string&, state::RestoreStep, rpc::OnDone) override {}
  void deliver_result(const std::string&, rpc::RunResult, rpc::ServerService::OnResult) override {}
  void active_executions(const std::string&, Duration, OnExecutions) override {}
  void raft_configuration(const std::string& to, OnConfiguration done) override {
    configurations.emplace_back(to, std::move(done));
  }
  void remove_peer(const std::string&, std::string, bool, rpc::OnDone) override {}
  void force_leave(const std::string&, std::string, bool, rpc::OnDone) override {}
  void read_index(const std::string&, rpc::ServerService::OnIndex) override {}
  std::uint64_t answered_index() const override { return leader_index; }
  void standing(const std::string& to, const rpc::Standing&, OnStanding done) override {
    standings.emplace_back(to, std::move(done));
  }
  void transfer_leadership(const std::string&, std::string, rpc::OnDone) override {}
  void leave(const std::string&, bool, rpc::OnDone) override {}
  void adopt(const std::string& to, rpc::Adoption, rpc::OnDone done) override {
    adoptions.emplace_back(to, std::move(done));
  }
  void promise(const std::string& to, rpc::Founding, rpc::OnDone done) override {
    promises.emplace_back(to, std::move(done));
  }
  void change_calendar(const std::string& to, state::CalendarChange, rpc::OnDone done) override {
    calendar_changes.emplace_back(to, std::move(done));
  }
  void cancel_runs(const std::string&, state::CancelWish, state::Control::OnCount done) override {
    cancels.push_back(std::move(done));
  }
  void stop_run(const std::string&, rpc::StopOrder order, OnStopped done) override {
    stops.emplace_back(std::move(order.why), std::move(done));
  }
  void read_output(const std::string&, const model::RunKey&, std::uint64_t, std::uint64_t,
                   rpc::NodeService::OnOutput) override {}
  void find_unwanted(const std::string&, std::string, std::vector<model::RunKey>,
                     rpc::ServerService::OnUnwanted) override {}
  void list_runs(const std::string& to, Instant, OnRuns done) override {
    lists.emplace_back(to, std::move(done));
  }
  std::unique_ptr<rpc::RemoteRun> run(const std::string& to, rpc::RunRequest request,
                                      RunHandlers handlers) override {
    auto run = std::make_shared<Run>(Run{to, std::move(request), std::move(handlers)});
    runs.push_back(run);
    class Handle final : public rpc::RemoteRun {
     public:
      explicit Handle(std::shared_ptr<Run> run) : run_(std::move(run)) {}
      ~Handle() override { run_->is_open = false; }

     private:
      std::shared_ptr<Run> run_;
    };
    return std::make_unique<Handle>(run);
  }
};

// Knows the group, and notes who was taken out.
class FakeGroup final : public raft::Node {
 public:
  raft::Status state;
  std::vector<std::uint64_t> removed;

  raft::Identity identity() const override { return {"s1", 7, 0}; }
  raft::Status status() const override { return state; }
  void remove_server(std::uint64_t id, OnDone) override { removed.push_back(id); }
  void found(OnDone) override {}
  void adopt(std::uint64_t, std::uint64_t, OnDone) override {}
  void add_server(std::string, std::string, OnDone) override {}
  void promote(std::string, OnDone) override {}
  void transfer_leadership(raft::Successor, OnDone) override {}
  void propose(std::vector<raft::Command>, raft::ProposeCallback, bool) override {}
  void together(const Task& proposing) override { proposing(); }
  void barrier(std::function<void(Result<void>)>) override {}
  std::uint64_t applied_index() const override { return 0; }
  void accept(UniqueFd) override {}
  void snapshot(std::function<void(Result<void>)>) override {}
  void close() override {}
};

}  // namespace dkron::agent::testing_support
