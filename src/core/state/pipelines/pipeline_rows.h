// The rows of pipeline runs.
// Reads the disk: worker threads and the Raft thread only.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/state/runs/open_run.h"
#include "history.pb.h"
#include "lib/base/time.h"
#include "storage/store/store.h"

namespace dkron::state {

inline constexpr std::string_view kPipelineCountersKey = "y/counters";
inline constexpr std::string_view kActiveRunRows = "y/o/";

// The root of the pipeline run with that ID.
store::Root pipeline_root(std::uint64_t uid, std::int64_t id);
std::string pipelines_of(std::uint64_t uid);
std::string pipeline_key(const store::Root& root);
std::string steps_of(std::uint64_t root_uid);
// With an empty name, the prefix of all steps.
std::string step_key(const store::Root& root, const std::string& job);
std::string graph_key(std::uint64_t root_uid, std::uint64_t id);
std::string active_runs_of(std::uint64_t uid);
std::string active_run_key(const store::Root& root);

Result<std::optional<store::PipelineRun>> find_pipeline(const store::Reader& reader,
                                                        const store::Root& root);
// The latest one for the scheduled time.
Result<std::optional<store::PipelineRun>> find_pipeline_at(const store::Reader& reader,
                                                           std::uint64_t uid, Instant time);
Result<std::vector<store::PipelineStep>> list_steps(const store::Reader& reader,
                                                    const store::Root& root);

// Whether the job waits for several parents, rather than following each.
bool needs_all(const store::JobDefinition& definition);
// Whether the child runs after a parent's run that ended in this way.
bool follows(const store::JobDefinition& child, bool has_succeeded);
// Whether the step has ended, and has neither succeeded nor turned out to be unnecessary.
bool is_unsuccessful(const store::PipelineStep& step);

// A step that does not start for this reason.
store::PipelineStep skipped_step(const std::string& job, store::LedgerRow::Reason reason);
bool is_canceled(const store::PipelineRun& run);
// Of an execution that has a root_uid.
store::Root root_of(const store::Execution& execution);

// A row of the index of unfinished pipeline runs.
struct ActiveRun {
  enum class Kind : char { Regular = 'r', CatchUp = 'c', Backfill = 'b' };  // The row's value.
  store::Root root;
  Kind kind = Kind::Regular;
};
ActiveRun::Kind kind_of(const store::PipelineRun& run);
// Those with this prefix, by root and oldest first, and at most `limit`.
Result<std::vector<ActiveRun>> list_active_runs(const store::Reader& reader,
                                                const std::string& prefix, std::size_t limit);
Result<std::vector<ActiveRun>> list_all_active_runs(const store::Reader& reader);

}  // namespace dkron::state
