// What a run needs of its node, for clusters with Dkron 4 agents or nodes of the previous release.
//
// One list follows from the run's kind, its job's options and the values of its executor settings.
// It chooses the nodes, is checked again at the dispatch, and words the warnings, explanations and
// findings. What can be translated for a node (dkron4_settings.h) is not in the list. Which
// executors a node has is a matter of its gossip tags (cluster::ExecutorNeed).
//
// Pure functions, thread-safe.
#pragma once

#include <compare>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/state/changes.h"
#include "core/state/features.h"

namespace dkron::needs {

// The program that a node runs.
struct Program {
  bool is_dkron4 = false;
  state::ClusterVersion version = state::kMaxClusterVersion;  // The highest that it supports.

  // A node of ours below the version floor. It is fit for no run.
  bool is_outdated() const { return !is_dkron4 && version < state::kOldestLiveVersion; }
  auto operator<=>(const Program&) const = default;
};

enum class Strength : std::uint8_t {
  Required,   // Without it, the run would fail, do other work, or report a wrong result.
  Preferred,  // The work is the same without it, so such a node is only the second choice.
};

struct Need {
  std::string what;  // A noun phrase. It never contains the value of a setting.
  Strength strength = Strength::Required;
  bool is_met_by_dkron4 = false;
  state::ClusterVersion since = state::kOldestLiveVersion;

  bool is_met_by(Program program) const {
    return program.is_dkron4 ? is_met_by_dkron4 : program.version >= since;
  }
  auto operator<=>(const Need&) const = default;
};
using Needs = std::vector<Need>;

// How a run differs from a scheduled run that is on time. A retry has the traits of its run.
struct RunTraits {
  enum class Time : std::uint8_t {
    Current,
    Late,  // It was queued or is caught up.
    Past,  // A backfill or a replay, whose purpose is to do the work of that time.
  };
  Time time = Time::Current;
  bool has_inputs = false;
  bool has_values = false;  // From its parents.
  bool has_children = false;
};

RunTraits traits_of(const store::OpenGroup& run);
RunTraits traits_of(const state::AttemptOpened& attempt);

Needs of_run(const model::Job& job, const RunTraits& run = {});

bool are_met(const Needs& needs, Strength strength, Program program);
// Separated by commas.
std::string list_unmet(const Needs& needs, Strength strength, Program program);
// Why the run cannot go to such a node, as the rest of a sentence about it. Empty if it can.
std::string why_unfit(const Needs& needs, Program program);
// The lowest version with which a dkron node meets the required needs; 0 if there are none.
state::ClusterVersion required_version(const Needs& needs);

}  // namespace dkron::needs
