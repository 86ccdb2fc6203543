// The output of a run on a Dkron 4 agent, which cannot be asked for it. The leader keeps the end of
// what the agent has streamed, and lists it with the active executions.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

#include "domain/model/execution.h"

namespace dkron::server {

inline model::OutputPart find_streamed_output(const std::vector<model::Execution>& active,
                                              const std::string& node, const model::RunKey& run,
                                              std::uint64_t offset) {
  for (const model::Execution& one : active) {
    if (one.node_name != node || one.group != run.group || one.attempt != run.attempt) continue;
    const std::uint64_t end = std::max<std::uint64_t>(one.output_bytes, one.output.size());
    const std::uint64_t kept_from = end - one.output.size();
    const std::uint64_t from = std::clamp(offset, kept_from, end);
    return {from, one.output.substr(from - kept_from), true};
  }
  return {offset, "", false};
}

}  // namespace dkron::server
