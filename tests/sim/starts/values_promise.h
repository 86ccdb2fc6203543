// ValuesPromise: a step receives the values of its ancestors, and no others (docs/values.md).
//
//   - Each value that a process receives comes from an ancestor in the same pipeline run, and
//     not from an attempt that was retried.
//   - It receives the value of the last attempt on each node of a finished ancestor. After a
//     failure, that applies only to the file, and only until the pipeline run is resumed.
//
// The second rule leaves out steps that ran several times in one pipeline run, or that had a lost
// attempt. The promise compares what processes wrote and received, not the values in the log.
// Inputs, marks, replays and backfills from a step are left to pipelines/launch_promises.cpp.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "pipelines/transition.h"
#include "process_values.h"
#include "starts/promise.h"

namespace dkron::sim {

class ValuesPromise final : public Promise {
 public:
  using Promise::Promise;

  void on_changes(const state::Changes& changes) override;
  void on_restore() override;
  void on_process(const ProcessValues& process);

 private:
  using AttemptId = std::pair<std::string, std::uint32_t>;        // Node and attempt.
  using Expected = std::map<std::string, std::set<std::string>>;  // Possible values by name.
  struct StepRun {
    std::shared_ptr<const model::Job> job;
    std::int64_t root = 0;
    std::uint64_t root_uid = 0;  // A restore can give the root another one.
    bool has_children = false;
    std::set<std::string> ancestors{};
    bool is_replay = false;  // Or it is below one that began a pipeline run.
    Expected expected{};
    std::map<AttemptId, ProcessValues> processes{};
    std::map<AttemptId, bool> last_attempts{};  // With their success.
    std::set<AttemptId> retried{};
    bool is_finished = false;
    bool is_uncertain = false;  // A result was lost or corrected.
  };
  struct Pipeline {
    std::map<std::string, std::vector<std::int64_t>> runs;  // By job.
    // As they were last stored. A later command of the same entry can delete them.
    PipelineRows rows;
  };
  struct Origin {
    std::int64_t group = 0;
    AttemptId attempt;
  };

  void add_run(std::int64_t group, StepRun run);
  void expect_values_of(const StepRun& parent, bool is_resumed, Expected* expected) const;
  void on_finished(const state::AttemptFinished& finished);
  void check_origin(const StepRun& run, const std::string& name, const std::string& value) const;

  std::map<std::int64_t, StepRun> runs_;  // By group.
  // By the root's group. Those that began before a restore of everything are missing.
  std::map<std::int64_t, Pipeline> pipelines_;
  std::map<std::string, Origin> origins_;  // By value.
  std::set<std::int64_t> seen_;            // Groups, including those before a restore.
};

}  // namespace dkron::sim
