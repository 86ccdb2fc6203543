// AdvisedOperator: a user who reads the list of owed work, and does only what it advises.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "core/runner/owed/owed_advice.h"
#include "owed/workload.h"

namespace dkron::sim {

class AdvisedOperator {
 public:
  AdvisedOperator(NightCluster& cluster, const OwedWorkload& workload)
      : cluster_(cluster), workload_(workload) {}

  // Fails the simulation if the cluster refuses the advice. There must be a leader.
  void attend_to(const JobFamily& family);
  // The first entry of each job, with its advice. Empty if nothing is owed.
  std::string describe_list() const;
  std::string summary() const;

 private:
  runner::OwedAdvice ask(const state::FoundJob& job, const state::OwedEntry& entry) const;
  void finish(std::uint64_t uid, const state::OwedEntry& entry);
  void remove_obstacle(const runner::OwedAdvice& advice);
  void cancel(const runner::OwedAdvice& advice);
  void enable(const std::string& name);
  template <class Command>
  std::string request(const char* what, state::Kind kind, const Command& command);

  NightCluster& cluster_;
  const OwedWorkload& workload_;
  std::map<std::string, std::uint64_t> requests_;
};

}  // namespace dkron::sim
