// What a job needs of the node that runs it: the newest of its fields and its executor.
#pragma once

#include "executor/registry.h"
#include "state/features.h"
#include <cstdint>

namespace dkron::leader {

inline state::Requirement run_requirement(const model::Job& job,
                                          const executor::Registry& executors) {
  state::Requirement highest = state::requirement_to_run(job);
  const executor::Descriptor* executor = executors.find(job.executor);
  if (executor == nullptr) return highest;
  if (executor->since > highest.version)
    highest = {executor->since, "the " + executor->name + " executor"};
  const std::uint64_t since =
      job.executor_config ? executor->settings_since(*job.executor_config) : 1;
  if (since > highest.version) highest = {since, "a setting in the job's executor_config"};
  return highest;
}

}  // namespace dkron::leader
