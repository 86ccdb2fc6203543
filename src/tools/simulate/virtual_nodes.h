// VirtualNodes: the nodes of a scenario, which are always alive and execute nothing.
//
// A run starts when it is dispatched, and succeeds after its job's duration unless it is cancelled.
// As on a real node, runs continue while there is no leader, and their results wait for the next
// one. Lives on its loop's thread.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/runner/services.h"
#include "domain/model/execution.h"
#include "tools/simulate/report.h"

namespace dkron::simulate {

class VirtualNodes final : public runner::Nodes {
 public:
  // A node ends a run itself this long after its max_run_time, if no leader has cancelled it.
  static constexpr Duration kLimitGrace = seconds(5);

  // Each takes the uid of the job.
  struct Callbacks {
    std::function<Duration(std::uint64_t)> on_start;  // Returns how long the run takes.
    std::function<void(std::uint64_t, const model::Execution&)> on_end;
    std::function<void(std::uint64_t, const model::Execution&)> deliver_result;
  };

  VirtualNodes(TaskLoop& loop, const Clock& clock, const SimulatedNodes& nodes, Random& random,
               Callbacks callbacks);

  void lose_leader() { has_leader_ = false; }
  void find_leader();
  bool is_idle() const { return runs_.empty() && undelivered_.empty(); }
  const NodeReports& reports() const { return reports_; }

  std::vector<state::RunTarget> select(const model::Job&,
                                       const std::optional<model::StringMap>& tags,
                                       const needs::Needs&) override;
  std::uint32_t limit_of(const std::string& node) const override;
  bool is_alive(const std::string&) const override { return true; }
  std::uint64_t journal_of(const std::string&) const override { return 0; }
  void dispatch(const state::AttemptOpened& attempt) override;
  void cancel(const state::CancelOrdered& order) override;
  std::size_t waiting() const override { return 0; }
  runner::Backlog backlog(const std::string&) const override { return {}; }

 private:
  struct Run {
    model::Execution execution;
    std::unique_ptr<Timer> timer;
  };

  using Key = std::pair<model::RunKey, std::string>;  // With the node.

  void end(const Key& key);

  TaskLoop& loop_;
  const Clock& clock_;
  const SimulatedNodes& nodes_;
  Random& random_;
  const Callbacks callbacks_;
  bool has_leader_ = true;
  std::map<Key, Run> runs_;
  std::map<std::string, std::uint32_t> running_;
  NodeReports reports_;
  std::vector<std::pair<std::uint64_t, model::Execution>> undelivered_;
};

}  // namespace dkron::simulate
