// Txn: what an apply rule works on. It holds the batch of one log entry, gives typed access to its
// rows, and collects the changes to publish.
//
// It lives for one entry, on the Raft thread, and each command sees what the previous one wrote. A
// rule that refuses its command returns an Outcome with an error code, and everything that it wrote
// is rolled back. A rule that returns an Error stops the server, so only a failing or damaged store
// may cause one. Rules assert only what no command and no restored row can break.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/state/changes.h"
#include "core/state/command_table.h"
#include "core/state/definitions/definition_cache.h"
#include "core/state/definitions/job_rows.h"
#include "core/state/open_groups.h"
#include "core/state/typed_rows.h"
#include "domain/model/jobs/ancestry.h"
#include "lib/base/assert.h"
#include "lib/base/try.h"

// Calls a part of a rule, and returns from the caller if that part fails or refuses the command.
#define DK_TRY_RULE(...)                                                                          \
  do {                                                                                            \
    if (auto dk_part = (__VA_ARGS__); !dk_part || dk_part->code != ErrorCode::Ok) return dk_part; \
  } while (false)

namespace dkron::state {

using raft::Outcome;

inline Outcome refuse(ErrorCode code, std::string message, ErrorDetail detail = {}) {
  return Outcome{code, std::move(message), {}, detail};
}
// The response is stored for repeated requests, so its bytes must be the same on every server.
inline Outcome accept(const google::protobuf::MessageLite& response) {
  return Outcome{ErrorCode::Ok, {}, to_row_bytes(response)};
}

// A job with a shared, cached definition, for commands that do not change the definition.
struct RunnableJob {
  std::shared_ptr<const DefinitionCache::Entry> parsed;
  store::JobState state;
};

class Txn {
 public:
  // The two caches may be null. They only save time. `ancestry` must be cleared whenever the store
  // changes other than by committing this batch.
  Txn(store::Batch& batch, std::uint64_t index, Changes& changes,
      DefinitionCache* definitions = nullptr, std::optional<model::Ancestry>* ancestry = nullptr)
      : batch_(batch),
        index_(index),
        changes_(changes),
        definitions_(definitions),
        open_groups_(batch),
        ancestry_(ancestry != nullptr ? *ancestry : own_ancestry_) {}

  // Completes the batch. Call it after the entry's last command.
  void finish();

  std::uint64_t index() const { return index_; }
  store::Batch& batch() { return batch_; }
  Changes& changes() { return changes_; }
  void publish(Change&& change);

  template <class Message>
  Result<std::optional<Message>> find(std::string_view key) const {
    return find_message<Message>(batch_, key);
  }
  // A missing row reads as an empty message.
  template <class Message>
  Result<Message> read(std::string_view key) const {
    return read_message<Message>(batch_, key);
  }
  void put(std::string_view key, const google::protobuf::MessageLite& message);

  Result<store::ClusterState> cluster() const;
  // A rule whose behavior changes between releases branches on this, never on the build.
  Result<ClusterVersion> cluster_version() const;
  // Without a copy. Valid until the next call of this or of cluster_version().
  Result<const store::ClusterState*> view_cluster() const;

  Result<std::optional<FoundJob>> find_job(const std::string& name) const {
    return find_job_rows(batch_, name);
  }
  Result<std::optional<FoundJob>> find_job(std::uint64_t uid) const {
    return find_job_rows(batch_, uid);
  }
  Result<std::optional<RunnableJob>> find_runnable_job(std::uint64_t uid);
  // Both also publish the job's new summary. put_job() returns an encoded store::JobAnswer.
  void put_state(const store::JobDefinition& definition, store::JobState* state);
  std::string put_job(const store::JobDefinition& definition, store::JobState* state);
  // Hints for the caches, by when the job is due next. They only save time and memory.
  void expect_run(const store::JobState& saved, Instant now);
  void release_definition(const store::JobState& finished, Instant now);

  OpenGroups& open_groups() { return open_groups_; }
  // What saves have read of the jobs above them. It only saves time.
  std::optional<model::Ancestry>& ancestry() { return ancestry_; }
  // Set while a command saves several jobs: the changes to each parent's children, so that the
  // parent's row is written only once.
  struct ChildEdits {
    std::vector<std::string> removed;
    std::vector<std::string> added;  // After the removals.
  };
  using Dependents = std::map<std::string, ChildEdits>;
  std::optional<Dependents>& deferred_dependents() { return deferred_dependents_; }
  // Jobs that have reached their failure limit. They are disabled when the command is otherwise
  // complete, because its rules hold copies of their definitions.
  std::vector<std::uint64_t>& failing_jobs() { return failing_jobs_; }
  // The leader's time of the result that the current command records; zero if it records none.
  Instant& result_time() { return result_time_; }
  // What the entry's commands add to the run index; see history/rules.h.
  struct IndexedRun {
    int series = 0;
    std::int64_t time = 0;
    std::int64_t length_ns = 0;
    std::string bytes;  // A store::RunSummaries.
  };
  std::vector<IndexedRun>& indexed_runs() { return indexed_runs_; }
  // The pipeline runs to advance when the command is otherwise complete; see pipelines/rules.h.
  struct ChangedPipeline {
    store::Root root;
    std::optional<std::uint32_t> step;  // Nullopt: any step may have changed.
    Instant now;
    store::Root ended;                       // The run of that step, if one has ended.
    std::vector<std::uint32_t> corrected{};  // The steps that a late result has made successes.
  };
  using ChangedPipelines = std::map<std::pair<std::uint64_t, std::int64_t>, ChangedPipeline>;
  ChangedPipelines& changed_pipelines() { return changed_pipelines_; }
  // Whether this entry may change one more step of a pipeline.
  bool take_step_budget() { return ++changed_steps_ <= kStepChangesPerEntry; }
  std::size_t& trimmed_pipeline_rows() { return trimmed_pipeline_rows_; }
  // For a hook that has to change rows of which its caller holds copies. The tasks run in their
  // order when the command is otherwise complete, and not at all if it is refused.
  using DeferredTask = std::function<Result<void>(Txn&)>;
  void defer(DeferredTask task) { deferred_.push_back(std::move(task)); }
  void drop_deferred() { deferred_.clear(); }
  Result<void> run_deferred();

 private:
  static constexpr std::size_t kStepChangesPerEntry = 256;  // Part of the replicated semantics.

  Result<bool> read_runnable_job(std::uint64_t uid, RunnableJob* job);

  store::Batch& batch_;
  const std::uint64_t index_;
  Changes& changes_;
  DefinitionCache* const definitions_;
  OpenGroups open_groups_;
  mutable std::optional<std::string> cluster_row_;  // What `cluster_` was parsed from.
  mutable store::ClusterState cluster_;
  std::optional<model::Ancestry> own_ancestry_;
  std::optional<model::Ancestry>& ancestry_;
  std::optional<Dependents> deferred_dependents_;
  std::vector<std::uint64_t> failing_jobs_;
  Instant result_time_;
  std::vector<IndexedRun> indexed_runs_;
  ChangedPipelines changed_pipelines_;
  std::size_t changed_steps_ = 0;
  std::size_t trimmed_pipeline_rows_ = 0;
  std::vector<DeferredTask> deferred_;
};

}  // namespace dkron::state
