// Which problems make up which incident of a destination. Pure functions.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "domain/alerts/silence.h"
#include "roles/leader/incidents/problem.h"

namespace dkron::leader {

struct KeyedProblem {
  const Problem* problem = nullptr;
  const std::string* key = nullptr;  // Of the incident that it opens.
  bool has_cause = false;            // The key is that of the owed work that caused it.
};
// An effect takes the shared cause of its root's owed work, unless some of that has its own cause.
std::vector<KeyedProblem> assign_keys(const ProblemRefs& problems);

// For Incident.reported. 0 if the problem only follows from another one.
std::uint64_t identity_of(const Problem& problem);
inline constexpr int kReportedProblemsLimit = 1'000;
// Beyond that limit, it goes by the problem's onset.
bool is_reported(const Problem& problem, const store::Incident& incident);

struct ProblemGroup {
  ProblemRefs audible{};  // The worst first.
  ProblemRefs muted{};    // Silenced, or unconfirmed.
  const store::Incident* open = nullptr;

  bool is_empty() const { return audible.empty() && muted.empty(); }
};
using ProblemGroups = std::map<std::string, ProblemGroup>;  // By key.

// `groups` has the destination's open incidents. A problem never leaves one of its roots' that is
// open, because that would look like a repair. Jobs beyond `jobs_limit` share kOverflowIncident.
void group_problems(const alerts::Destination& destination, const alerts::SilenceSet& silences,
                    const std::vector<KeyedProblem>& problems, std::size_t jobs_limit,
                    ProblemGroups* groups);

}  // namespace dkron::leader
