// The objects that differ between a fenced server and the cluster that fenced it: jobs, and every
// other kind that a subject describes (core/state/subject.h), and the holds, drains and pauses.
// Pure functions, except for read_object_page().
#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "coordination/recover/online/merged_jobs.h"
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
  std::map<std::string, Difference> differences{};  // By state::object_id().
  JobRows job_rows{};  // Of the fenced side's jobs that are to be merged.
};

// The objects from the key `from` on. Blocks on the disk.
Result<rpc::ObjectPage> read_object_page(const store::Reader& state, const std::string& from,
                                         std::size_t limit_bytes, Instant now);

StateDiff compare_states(std::string fenced_server, const rpc::ObjectPage& fenced,
                         const rpc::ObjectPage& cluster);

struct MergeStep {
  std::string what;  // Empty if it copies nothing by itself.
  state::Request request;
};
// The writes that copy the fenced side's objects: one for each, and one for all jobs. A job that
// the cluster lacks brings its hold.
// NotFound or InvalidArgument: an ID has nothing to merge.
Result<std::vector<MergeStep>> plan_merge(const StateDiff& diff,
                                          const std::vector<std::string>& ids);

// What only the cluster has comes last, so that the limit hides it first.
std::string to_json(const StateDiff& diff);

}  // namespace dkron::recover
