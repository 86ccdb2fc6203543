// PacedRuns: checks that the launcher holds scheduled times back while too many runs wait to start.
//
// By "Runs and output" in docs/reference/limits.md, it does not hold back other runs, so they may
// exceed the limit.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <set>
#include <string>
#include <utility>

#include "domain/model/execution.h"
#include "report.h"

namespace dkron::sim {

class PacedRuns {
 public:
  explicit PacedRuns(std::size_t limit) : limit_(limit) {}

  // Whether the launcher has started the run.
  std::function<bool(std::int64_t group)> is_paced = [](std::int64_t) { return true; };

  // The node has accepted an attempt with a scheduled time, and has no process for it yet.
  void add(const std::string& node, const model::RunKey& run) {
    if (run.attempt == 1 && is_paced(run.group)) waiting_.emplace(node, run);
    if (waiting_.size() > limit_)
      fail_simulation(std::to_string(waiting_.size()) + " scheduled runs wait for a process");
  }
  void remove(const std::string& node, const model::RunKey& run) { waiting_.erase({node, run}); }
  void remove_all(const std::string& node) {
    std::erase_if(waiting_, [&node](const auto& run) { return run.first == node; });
  }

 private:
  const std::size_t limit_;
  std::set<std::pair<std::string, model::RunKey>> waiting_;
};

}  // namespace dkron::sim
