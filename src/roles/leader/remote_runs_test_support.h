// RemoteRuns with a fake client, a manual clock and the node n1.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "coordination/cluster/test_support.h"
#include "roles/leader/remote_runs.h"

namespace dkron::leader {

class RemoteRunsFixture : public testing::Test {
 protected:
  struct Report {
    std::uint64_t uid = 0;
    model::Execution execution;
    rpc::OnDone answered{};
  };
  RemoteRunsFixture() {
    peers_.apply(cluster::testing_support::member("n1"));
    model::Job job;
    job.uid = 5;
    job.name = "backup";
    job.executor = "shell";
    job_ = std::make_shared<const model::Job>(job);
  }
  state::AttemptOpened attempt(std::int64_t group = 100, const std::string& node = "n1") {
    return {job_, group, node, 1, 9, Instant()};
  }
  state::AttemptOpened first_order(std::int64_t group = 100) {
    state::AttemptOpened opened = attempt(group);
    opened.is_first_order = true;
    return opened;
  }
  model::Execution told(Instant started_at, bool is_over = false) {
    model::Execution execution;
    execution.started_at = started_at;
    if (is_over) {
      execution.finished_at = started_at + seconds(1);
      execution.success = true;
      execution.output = "done";
    }
    return execution;
  }
  cluster::testing_support::FakeClient::Run& last_run() { return *client_.runs.back(); }
  void commit(std::int64_t group = 100, bool has_retry = false) {
    model::Execution execution;
    execution.node_name = "n1";
    execution.group = group;
    execution.attempt = 1;
    execution.lost = !results_.empty() && results_.back().execution.lost;
    runs_.on_change(state::AttemptFinished{5, execution, true, false, has_retry});
  }

  cluster::testing_support::ManualClock clock_;
  cluster::testing_support::ManualLoop loop_{clock_};
  cluster::PeerTable peers_{clock_, "global"};
  cluster::testing_support::FakeClient client_;
  std::shared_ptr<const model::Job> job_;
  std::vector<Report> started_;
  std::vector<Report> results_;
  std::vector<std::int64_t> unbegun_;
  Task stays_;
  int begun_ = 0;
  RemoteRuns runs_{
      {loop_, clock_, peers_, client_, [] { return raft::Identity{"a", 7, 0}; }, seconds(60),
       [this](std::uint64_t, const model::Execution&) { ++begun_; },
       [this](std::uint64_t uid, const model::Execution& e) { started_.push_back({uid, e}); },
       [this](std::uint64_t uid, model::Execution e, auto answered) {
         results_.push_back({uid, std::move(e), std::move(answered)});
       },
       [this](const state::AttemptOpened& a, Task stays) {
         unbegun_.push_back(a.group);
         stays_ = std::move(stays);
       }}};
};

}  // namespace dkron::leader
