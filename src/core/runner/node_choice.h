// Which nodes a run may take, for the commands that begin one.
//
// Main loop's thread, as runner::Nodes.
#pragma once

#include <algorithm>
#include <cstddef>
#include <optional>
#include <vector>

#include "core/runner/services.h"
#include "core/state/commands.h"
#include "domain/model/jobs/job.h"
#include "lib/base/random.h"

namespace dkron::runner {

// Nodes that are proposed beside those of the job's tags; the first free one is taken.
inline constexpr std::size_t kOtherNodes = 64;

std::optional<model::StringMap> tags_without_counts(const model::Job& job);

template <class Names>
bool has_limited_node(const Nodes& nodes, const Names& names) {
  return std::ranges::any_of(names,
                             [&nodes](const auto& name) { return nodes.limit_of(name) != 0; });
}

// Those that match the job's tags, whatever number of them a run takes; by chance, so that runs
// do not gather on one node.
std::vector<state::RunTarget> other_nodes(Nodes& nodes, Random& random, const model::Job& job,
                                          const needs::Needs& needs);

// Fills in the targets; for a job whose concurrency counts for each node, also who may take the
// place of those that are taken.
template <class Command>
void add_nodes(Nodes& nodes, Random& random, const model::Job& job, const needs::Needs& needs,
               const std::vector<state::RunTarget>& targets, Command* command) {
  state::add_targets(command, targets);
  if constexpr (requires { command->set_is_drained(true); }) {
    command->set_is_drained(targets.empty() && nodes.matches_drained_node(job));
    if (targets.empty()) command->set_why_no_target(nodes.explain_no_match(job, needs));
  }
  if (job.concurrency_scope == "node")
    state::add_others(command, other_nodes(nodes, random, job, needs));
  command->set_has_limited_node(has_limited_node(nodes, command->targets()) ||
                                has_limited_node(nodes, command->others()));
}

template <class Command>
void add_nodes(Nodes& nodes, Random& random, const model::Job& job, const needs::Needs& needs,
               Command* command) {
  add_nodes(nodes, random, job, needs, nodes.select_for(job, needs), command);
}

}  // namespace dkron::runner
