// Replica: this server's copy of the replicated state.
//
// It owns the store, the state machine, the Raft node, and what is kept of the state in memory.
// Commands enter through propose(), and every applied change leaves through the subscribers, in log
// order. Subscribers are called on the main loop's thread, which owns this object, so none is
// called before the function that opened the replica has returned to the loop.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <thread>
#include <vector>

#include "core/archive/archive.h"
#include "core/state/index/job_loader.h"
#include "core/state/machine.h"
#include "lib/base/task_loop.h"
#include "storage/raft/node.h"
#include "storage/store/store.h"

namespace dkron::server {

class Replica {
 public:
  // `raft.post`, `raft.on_change` and `raft.on_state_ahead` are set here. A store that is ahead of
  // the Raft log is rebuilt from the snapshot and the log.
  static Result<std::unique_ptr<Replica>> open(TaskLoop& loop, const Path& store_directory,
                                               raft::Options raft,
                                               const state::Machine::Tap& tap = {});
  ~Replica();
  // Stops Raft. The store can still be read. Idempotent.
  void close();

  // For each change of an entry, the subscribers of BeforeIndex are called, the job index is
  // updated, and those of AfterIndex are called. The entry's subscribers follow its last change.
  // Within a stage, subscribers are called in the order in which they subscribed.
  enum class Stage { BeforeIndex, AfterIndex };
  using OnChange = std::function<void(const state::Change&)>;
  using OnEntry = std::function<void(const state::Changes&, std::uint64_t index)>;
  void subscribe(Stage stage, OnChange on_change);
  void subscribe_to_entries(OnEntry on_entry);
  // Called for each job that a visit of the index may have missed while the jobs were loading.
  using OnJob = std::function<void(const state::JobChanged&)>;
  void subscribe_to_loaded_jobs(OnJob on_job);
  bool is_loading_jobs() const { return loader_->is_loading(); }
  // Called soon, and after every change of the leader, term, role or Raft configuration.
  void subscribe_to_raft(Task on_change);

  // As raft::Node::propose(), but refused while the disk is full, before the version floor is
  // committed, and for a command that the committed version lacks: older servers would stop at it.
  void propose(std::vector<raft::Command> commands, raft::ProposeCallback done, bool may_linger);

  raft::Node& raft() { return *raft_; }
  const raft::Node& raft() const { return *raft_; }
  store::Store& store() { return *store_; }
  const store::Store& store() const { return *store_; }
  state::DefinitionCache& definitions() { return machine_->definitions(); }
  const state::JobIndex& index() const { return index_; }
  // Whether job submissions are paused.
  bool is_paused() const { return is_paused_; }
  bool is_scheduler_paused() const { return is_scheduler_paused_; }
  // Calls back at once, and whenever the set may have changed, before the AfterIndex subscribers.
  using OnDrained = std::function<void(const std::set<std::string>& nodes)>;
  void watch_drained_nodes(OnDrained on_drained);
  using OnRegions = std::function<void(const store::Regions& regions)>;
  void watch_regions(OnRegions on_regions);
  state::ClusterVersion cluster_version() const { return cluster_version_; }
  // For the header of a snapshot archive: everything but its index and counts.
  archive::Meta describe(std::string_view program_version) const;

 private:
  Replica(TaskLoop& loop, std::function<void(Error)> on_fatal);
  static Result<std::unique_ptr<Replica>> open_as_is(TaskLoop& loop, const Path& store_directory,
                                                     raft::Options raft,
                                                     const state::Machine::Tap& tap);
  Result<void> open_parts(const Path& store_directory, raft::Options raft,
                          const state::Machine::Tap& tap);
  Result<void> load();
  Result<void> check_proposal(const std::vector<raft::Command>& commands) const;
  void on_applied(const state::Changes& changes, std::uint64_t index);
  void update(const state::Change& change);
  void set_drained_nodes(const store::DrainedNodes& nodes);
  void set_regions(const store::Regions& regions);
  void on_raft_change();

  TaskLoop& loop_;
  const std::function<void(Error)> on_fatal_;
  std::unique_ptr<store::Store> store_;
  std::unique_ptr<state::Machine> machine_;
  std::unique_ptr<raft::Node> raft_;
  state::JobIndex index_;
  std::jthread loading_thread_;
  std::optional<state::JobLoader> loader_;  // Its destructor ends the work of that thread.
  bool is_paused_ = false;
  bool is_scheduler_paused_ = false;
  std::set<std::string> drained_nodes_;
  OnDrained on_drained_;
  store::Regions regions_;
  OnRegions on_regions_;
  state::ClusterVersion cluster_version_ = state::kFirstClusterVersion;

  std::vector<OnChange> before_index_;
  std::vector<OnChange> after_index_;
  std::vector<OnEntry> entry_subscribers_;
  std::vector<OnJob> job_subscribers_;
  std::vector<Task> raft_subscribers_;
  // Tasks that wait in the loop's queue find out through this that the replica is gone.
  const std::shared_ptr<Replica*> self_ = std::make_shared<Replica*>(this);
};

}  // namespace dkron::server
