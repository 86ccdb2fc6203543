// The nodes on which an unsuccessful run has succeeded, so that a repair leaves them out.
// Pure functions.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

#include "core/state/runs/start_run.h"
#include "domain/model/rows.h"

namespace dkron::state {

using DoneNodes = google::protobuf::RepeatedPtrField<std::string>;

// Beyond it none are kept, and a repair uses all nodes. Part of the replicated semantics.
inline constexpr int kDoneNodesLimit = 1'000;

inline void add_done_nodes(const store::OpenGroup& run, DoneNodes* nodes) {
  for (const store::Target& target : run.targets()) {
    if (nodes->size() > kDoneNodesLimit) break;
    if (target.success() && !std::ranges::contains(*nodes, target.node()))
      *nodes->Add() = target.node();
  }
  if (nodes->size() > kDoneNodesLimit) nodes->Clear();
}

// A job with a number of nodes gets only as many as it still lacks.
inline void leave_out_done_nodes(const FoundJob& job, const DoneNodes& nodes, NewRun* run) {
  if (nodes.empty()) return;
  const auto is_done = [&nodes](const RunTarget& target) {
    return std::ranges::contains(nodes, target.node);
  };
  std::erase_if(run->targets, is_done);
  std::erase_if(run->others, is_done);
  if (run->targets.empty())
    run->why_no_target = "it has succeeded on all nodes that can run it now";
  const auto wanted = model::node_count(model::to_job(job.definition, job.state));
  if (!wanted) return;
  const std::int64_t lacking = std::max<std::int64_t>(std::int64_t{*wanted} - nodes.size(), 1);
  if (std::ssize(run->targets) > lacking) run->targets.resize(static_cast<std::size_t>(lacking));
}

}  // namespace dkron::state
