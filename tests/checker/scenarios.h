// The pipelines that are checked, and the faults that each cluster version is known to have.
#pragma once

#include <string>
#include <vector>

#include "core/state/features.h"

namespace dkron::checker {

// A job's name is one letter, and the root is "a".
struct JobShape {
  std::string name;
  std::string parents{};
  std::string fields{};  // Of its definition, in protobuf's text format.
  int nodes = 1;

  bool has(std::string_view text) const { return fields.contains(text); }
  // Whether it runs once everything above it has succeeded.
  bool is_required() const { return !has("'failure'"); }
};

struct Scenario {
  std::string name;
  std::vector<JobShape> jobs;  // Each after its parents.
  // Actions that come before the search. No disaster goes back to an earlier state.
  std::vector<std::string> opening{};
  bool is_manual = false;  // A user starts the work, with an input.
  bool has_other_run = false;

  const JobShape& job(const std::string& job_name) const;
  std::vector<std::string> nodes_of(const std::string& job_name) const;
  // A job has one part for each of its nodes, or with `any`, for each of its parents.
  std::vector<std::string> parts_of(const std::string& job_name) const;
  std::vector<std::string> all_parts() const;
  // The jobs that must have ended before the part starts.
  std::string jobs_above(const std::string& part) const;
};
const std::vector<Scenario>& scenarios();

struct KnownFault {
  std::string scenario;
  std::string kind;  // See judge.h. It may end with " after a disaster".
  int depth = 0;     // At which the search finds it.
};
// The current version must have exactly these faults, and an earlier one at least these.
std::vector<KnownFault> known_faults(state::ClusterVersion version);

}  // namespace dkron::checker
