// The objects that differ between a fenced server and the cluster that fenced it: jobs, and every
// other kind that a subject describes (core/state/subject.h). Pure functions.
#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "coordination/rpc/recovery_calls.h"
#include "core/state/request.h"
#include "core/state/subject.h"

namespace dkron::recover {

// Of the jobs and of the other objects that are listed, and of both in one merge.
inline constexpr std::size_t kDiffLimit = 1'000;

// The values are stored rows. They may contain encrypted secrets, and are never shown.
struct Difference {
  const state::RowKind* kind = nullptr;
  std::string name{};
  std::optional<std::string> fenced{};
  std::optional<std::string> cluster{};
};

struct StateDiff {
  std::string fenced_server;
  bool has_only_jobs = false;                       // One side cannot list anything else.
  std::map<std::string, Difference> differences{};  // By state::object_id().
};

StateDiff compare_states(std::string fenced_server, const rpc::ObjectPage& fenced,
                         const rpc::ObjectPage& cluster);

struct MergeStep {
  std::string what;
  state::Request request;
};
// The writes that copy the fenced side's objects: one for each, and a last one for all jobs.
// NotFound or InvalidArgument: an ID has nothing to merge.
Result<std::vector<MergeStep>> plan_merge(const StateDiff& diff,
                                          const std::vector<std::string>& ids);

// What only the cluster has comes last, so that the limit hides it first.
std::string to_json(const StateDiff& diff);

}  // namespace dkron::recover
