// What the tests of runner/ share: a leader's surroundings that do nothing until they are told to.
#pragma once

#include <gtest/gtest.h>

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/runner/engine/virtual_loop.h"
#include "core/runner/services.h"
#include "core/state/test_support.h"

namespace dkron::runner::testing_support {

using state::testing_support::at;
using state::testing_support::Bench;
using state::testing_support::job_named;
using state::testing_support::kStart;

struct ManualClock final : VirtualClock {
  ManualClock() : VirtualClock(at(kStart)) {}
};
using ManualLoop = VirtualLoop;

class ManualWorkers final : public Workers {
 public:
  bool try_post(Task task) override {
    if (is_busy) return false;
    tasks.push_back(std::move(task));
    return true;
  }
  bool is_busy = false;
  std::deque<Task> tasks;
};

class RecordingNodes final : public Nodes {
 public:
  std::vector<state::RunTarget> select(const model::Job&,
                                       const std::optional<model::StringMap>& tags,
                                       const needs::Needs&) override {
    wanted = tags;
    if (tags && tags->contains("fleet") && tags->at("fleet") == "all") {
      std::vector<state::RunTarget> all{{"n1", journal}, {"n2", journal}, {"n3", journal}};
      std::erase_if(all, [this](const auto& target) { return !is_alive(target.node); });
      return all;
    }
    const std::string node = tags && tags->contains("node") ? tags->at("node") : "n1";
    if (!is_alive(node) || is_drained(node)) return {};
    return {{node, journal}};
  }
  std::uint64_t journal_of(const std::string&) const override { return journal; }
  std::uint32_t limit_of(const std::string&) const override { return limit; }
  bool is_alive(const std::string& node) const override { return dead.count(node) == 0; }
  bool is_drained(const std::string& node) const override { return drained.contains(node); }
  void dispatch(const state::AttemptOpened& attempt) override { dispatched.push_back(attempt); }
  void cancel(const state::CancelOrdered& order) override { canceled.push_back(order); }
  std::size_t waiting() const override {
    std::size_t sum = 0;
    for (const auto& [node, waits] : backlogs) sum += waits.waiting;
    return sum;
  }
  Backlog backlog(const std::string& node) const override {
    return backlogs.contains(node) ? backlogs.at(node) : Backlog();
  }
  std::map<std::string, Backlog> backlogs;
  std::optional<model::StringMap> wanted;  // By who asked last.
  std::vector<state::CancelOrdered> canceled;
  std::uint32_t limit = 0;
  std::set<std::string> dead;
  std::set<std::string> drained;
  std::vector<state::AttemptOpened> dispatched;
  std::uint64_t journal = 4711;
};

struct Proposal {
  std::vector<raft::Command> commands;
  raft::ProposeCallback callback;
};

class Leader {
 public:
  Services services() {
    const telemetry::Counter counter = metrics_.counter("test", "Not looked at.");
    return Services{loop,
                    clock,
                    workers,
                    bench.store,
                    index,
                    nodes,
                    [this](auto commands, auto callback, bool) {
                      proposals.push_back({std::move(commands), std::move(callback)});
                    },
                    TimeZone::utc(),
                    random_,
                    Counters{counter, counter, counter},
                    nullptr,
                    [this] { return is_outage_unrecorded; }};
  }
  // One task of the workers, and what follows on the loop.
  void work() {
    ASSERT_FALSE(workers.tasks.empty());
    const Task task = std::move(workers.tasks.front());
    workers.tasks.pop_front();
    task();
    loop.run();
  }
  // Puts the oldest proposal into the log, and tells its outcome.
  void commit() {
    ASSERT_FALSE(proposals.empty());
    Proposal proposal = std::move(proposals.front());
    proposals.pop_front();
    proposal.callback(bench.try_apply(proposal.commands));
    loop.run();
  }
  void refuse() {
    ASSERT_FALSE(proposals.empty());
    Proposal proposal = std::move(proposals.front());
    proposals.pop_front();
    proposal.callback(fail(ErrorCode::Unavailable, "not the leader"));
    loop.run();
  }

  ManualClock clock;
  ManualLoop loop{clock};
  ManualWorkers workers;
  RecordingNodes nodes;
  Bench bench;
  state::JobIndex index;
  std::deque<Proposal> proposals;
  bool is_outage_unrecorded = false;

 private:
  SeededRandom random_{1};
  telemetry::Metrics metrics_;
};

}  // namespace dkron::runner::testing_support
